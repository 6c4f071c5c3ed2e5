#include "replication/segment_recovery.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/code_probe.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/partition_names.h"
#include "base/planted_bug.h"
#include "base/retry_delay.h"
#include "io/await_reply.h"
#include "io/message.h"
#include "peer.pb.h"
#include "replication/batch_body.h"

namespace walrus::replication {

namespace {
constexpr io::Duration kFirstFenceDelay = std::chrono::milliseconds(20);
constexpr io::Duration kMaxFenceDelay = std::chrono::milliseconds(500);
constexpr io::Duration kOtherResponsesTimeout = std::chrono::milliseconds(250);
}  // namespace

SegmentRecovery::SegmentRecovery(io::Loop& loop, io::Transport& transport, ReplicaTable& replicas,
                                 RecoveryOptions options, Done done)
    : loop_(loop), transport_(transport), replicas_(replicas), options_(std::move(options)), done_(std::move(done)) {}

void SegmentRecovery::start() {
  timeout_ = loop_.after(kTimeout, [this] { give_up(); });
  recovery_.start(recover());
}

void SegmentRecovery::stop() {
  done_ = {};
  timeout_.cancel();
  recovery_.cancel();
  for (io::RunningFlow& fence : fences_) fence.cancel();
  for (const auto& link : links_) link->stop();
}

void SegmentRecovery::finish(Result<RecoveredEnd> result) {
  Done done = std::move(done_);
  stop();
  if (done) done(std::move(result));
}

void SegmentRecovery::give_up() {
  const auto counted = std::ranges::count_if(responses_, [this](const auto& entry) {
    return entry.first != options_.spare && counts(options_, entry.second);
  });
  // A node that cannot make its own promise durable has a WAL that hangs: another node is to recover the segment.
  const bool own = responses_.contains(options_.self);
  std::string reason = fmt::format("{} of {} replicas have answered the fence", counted, options_.replicas.size());
  if (std::cmp_equal(counted, options_.replicas.size())) reason += ", but copying their records takes long";
  if (!own) reason += ", this node's own has not";
  if (const std::vector<NodeId> awaited = awaited_after_restart(options_, responses_); !awaited.empty()) {
    code_probe<"a failover waits for a silent replica after a restart">();
    reason +=
        fmt::format("; after a restart node {} is awaited for --restart-wait-s", fmt::join(awaited, " and node "));
  }
  finish(fail(own ? ErrorCode::kTimedOut : ErrorCode::kPoisoned, std::move(reason)));
}

io::Flow<> SegmentRecovery::recover() {
  for (const NodeId node : options_.replicas) {
    const bool gone = std::ranges::find(options_.gone, node) != options_.gone.end();
    if (!gone) fences_.emplace_back().start(fence(node));
  }
  // The minimum of responses suffices only if no disk has lost what it had synced. A directory restored from a backup
  // has lost records without knowing it. If the leader's directory was restored, the responses of all healthy followers
  // make sure that no record is lost.
  co_await await_responses(options_.awaited);
  std::optional<DecidedEnd> decided;
  while (!(decided = decide_end(options_, responses_))) co_await progress_.next();

  Offset end = decided->end;
  bool lost_unwritten = false;
  if (options_.replicas.size() > 1) {
    code_probe<"a failover finds its end on another replica">(end > responses_.at(options_.self).durable_end);
    const Status copied = co_await copy_missing(*decided);
    if (!copied && copied.error().code != ErrorCode::kDiskFull) co_return finish(fail(copied.error()));
    if (!copied) {
      const Result<Offset> own_end = co_await end_without_copy(copied.error());
      if (!own_end) co_return finish(fail(own_end.error()));
      end = *own_end;
    }
  } else if (const auto own = replicas_.follower(options_.key, options_.base)) {
    // Records that a weaker fsync policy has counted, but whose WAL write failed, are only in this node's memory.
    const Offset logged = (*own)->segment().logged_end();
    lost_unwritten = logged < end;
    end = std::min(end, logged);
  }

  // The spare is fenced only now, so that its response has no part in deciding the end.
  if (options_.spare && holders_of(end).size() < needed_holders(options_, responses_)) {
    code_probe<"a failover needs a spare node for its quorum">();
    fences_.emplace_back().start(fence(*options_.spare));
  }
  for (;;) {
    const auto own = replicas_.follower(options_.key, options_.base);
    if (!own) co_return finish(fail(own.error()));
    storage::Segment& segment = (*own)->segment();
    if (segment.durable_end() >= end) {
      stream_to_others(segment, end);
      std::vector<NodeId> holders = holders_of(end);
      if (holders.size() >= needed_holders(options_, responses_) || planted(PlantedBug::kNoCopyBeforeSeal)) {
        co_return finish(
            RecoveredEnd{.end = end,
                         .hash = segment.hash_at(end).value_or(segment.hash()),
                         .holders = std::move(holders),
                         .bytes = segment.bytes(),
                         .latest_ms = segment.times().value_or(storage::TimeRange{}).latest_ms,
                         .unconfirmed = options_.replicas.size() > 1 && !is_confirmed(options_, responses_, end),
                         .lost_unwritten = lost_unwritten});
      }
    }
    co_await progress_.next();
  }
}

io::Flow<Result<Offset>> SegmentRecovery::end_without_copy(Error no_space) {
  co_await await_responses(options_.replicas);
  // This node's own fence responds once the part of the copy that has fitted is durable.
  WALRUS_CO_ASSIGN(const FenceResponse own, co_await io::completion<Result<FenceResponse>>(
                                                [&](auto done) { send_fence(options_.self, std::move(done)); }));
  if (!may_end_at(options_, responses_, own.durable_end)) co_return fail(std::move(no_space));
  co_return own.durable_end;
}

io::Flow<> SegmentRecovery::await_responses(const std::vector<NodeId>& nodes) {
  bool waiting = true;
  const io::Timer timeout = loop_.after(kOtherResponsesTimeout, [&] {
    waiting = false;
    progress_.send();
  });
  const auto responded = [this](NodeId node) { return responses_.contains(node); };
  while (waiting && !std::ranges::all_of(nodes, responded)) co_await progress_.next();
}

bool SegmentRecovery::is_damaged_from_start() {
  const auto replica = replicas_.follower(options_.key, options_.base);
  return replica && (*replica)->segment().damaged() && (*replica)->segment().end() == options_.base;
}

io::Flow<> SegmentRecovery::fence(NodeId node) {
  const bool own = node == options_.self;
  RetryDelay delay(kFirstFenceDelay, kMaxFenceDelay);
  bool given_up = false;  // the replica could not be opened, and data may be lost
  if (!own && std::ranges::count(options_.down, node) > 0) co_await io::delay(loop_, kOtherResponsesTimeout);
  for (;;) {
    auto response =
        co_await io::completion<Result<FenceResponse>>([&](auto done) { send_fence(node, std::move(done)); });
    if (!done_) co_return;  // the recovery has ended
    if (own && options_.lose_data && response && !given_up && is_damaged_from_start()) {
      // As an empty segment its file would soon be deleted, with the intact records after the damage.
      response = fail(ErrorCode::kCorrupt, "its first batch is damaged or lost");
    }
    if (!response && response.error().code == ErrorCode::kCorrupt) {
      if (options_.lose_data && !std::exchange(given_up, true)) {
        log::warn("topic {} segment {}: the replica of node {} is given up: {}",
                  PartitionNames::of(options_.key.partition), options_.key.segment, node, response.error().message());
        if (own) {
          const Status moved = replicas_.set_aside(options_.key, options_.base);
          if (!moved) co_return finish(fail(ErrorCode::kPoisoned, moved.error().message()));
          continue;
        }
      }
      if (!own) response = FenceResponse{.durable_end = options_.base, .suspect = true};
    }
    if (!response && response.error().code == ErrorCode::kFenced) co_return finish(fail(response.error()));
    if (response && response->suspect && options_.replicas.size() == 1) {
      // A lone replica that has lost only a promise has every record.
      const auto replica = replicas_.follower(options_.key, options_.base);
      response->suspect = !replica || (*replica)->segment().damaged();
    }
    if (response && given_up) response->suspect = true;
    const bool responded = response && counts(options_, *response);
    const bool is_suspect = response ? response->suspect : response.error().code == ErrorCode::kCorrupt;
    found_damage_ = found_damage_ || (is_suspect && !responded);
    if (own && !responded) {
      co_return finish(fail(ErrorCode::kPoisoned,
                            response ? "damage was found in this node's replica" : response.error().message()));
    }
    if (responded || (response && node != options_.spare)) responses_[node] = *response;
    progress_.send();
    if (responded) co_return;
    // A suspect replica may be healed meanwhile, so it is asked again like one that does not respond.
    co_await io::delay(loop_, delay.next());
  }
}

void SegmentRecovery::send_fence(NodeId node, FenceDone done) {
  if (node == options_.self) {
    return replicas_.fence(options_.key, options_.base, options_.seal_epoch, std::move(done));
  }
  peer::Fence request;
  request.set_topic_id(options_.key.partition.value());
  request.set_segment_id(options_.key.segment.value());
  request.set_base(options_.base.value());
  request.set_epoch(options_.seal_epoch.value());
  request.set_version(options_.version);
  transport_.call(node, io::urgent(io::make_message(peer::FENCE, request)), limits::kQuorumTimeout,
                  [done = std::move(done)](Result<io::Message> reply) mutable {
                    if (!reply) return done(fail(reply.error()));
                    const auto header = io::parse_header<peer::FenceReply>(*reply, peer::FENCE_REPLY);
                    if (!header) return done(fail(header.error()));
                    done(FenceResponse{.durable_end = Offset(header->durable_end()),
                                       .suspect = header->suspect(),
                                       .restarted = header->restarted(),
                                       .waits = header->waits()});
                  });
}

io::Flow<Status> SegmentRecovery::copy_missing(DecidedEnd decided) {
  for (;;) {
    auto own = replicas_.follower(options_.key, options_.base);
    if (!own) co_return fail(own.error());
    const storage::Segment& segment = (*own)->segment();
    if (!segment.status() && segment.logged_end() < decided.end) {
      co_return fail(ErrorCode::kPoisoned, segment.status().error().message());
    }
    if (segment.end() >= decided.end) co_return Status();
    peer::Copy request;
    request.set_topic_id(options_.key.partition.value());
    request.set_segment_id(options_.key.segment.value());
    request.set_epoch(options_.seal_epoch.value());
    request.set_from(segment.end().value());
    request.set_limit(decided.end.value());
    request.set_max_bytes(limits::kMiB);
    const auto reply = co_await io::await_reply(transport_, decided.source, io::make_message(peer::COPY, request),
                                                limits::kCallTimeout);
    Result<storage::Batches> batches = reply ? split_batches(reply->body) : fail(reply.error());
    if (!batches || batches->empty()) {
      co_await io::delay(loop_, kMaxFenceDelay);
      continue;
    }
    own = replicas_.follower(options_.key, options_.base);
    if (!own) co_return fail(own.error());
    const auto appended = co_await io::completion<Result<ReplicateResponse>>([&](auto done) {
      const storage::Segment& now = (*own)->segment();
      (*own)->replicate(options_.seal_epoch, now.end(), now.hash(), *batches, std::move(done));
    });
    if (!appended) co_return fail(appended.error());
    if (appended->verdict == ReplicateResponse::Verdict::kFenced) {
      co_return fail(ErrorCode::kFenced, "another recoverer has taken over");
    }
  }
}

void SegmentRecovery::stream_to_others(storage::Segment& segment, Offset end) {
  for (const auto& [node, response] : responses_) {
    if (node == options_.self || !counts(options_, response)) continue;
    if (response.durable_end >= end || find_link(node)) continue;
    const LinkOptions options{
        .follower = node, .key = options_.key, .base = options_.base, .epoch = options_.seal_epoch};
    links_.push_back(std::make_shared<FollowerLink>(
        loop_, transport_, segment, options,
        FollowerLink::Events{
            .on_ack = [this](Offset) { progress_.send(); },
            .on_fenced = [this] { finish(fail(ErrorCode::kFenced, "another recoverer has taken over")); },
            .high_watermark = [this] { return options_.base; }}));
    links_.back()->open();
  }
}

std::vector<NodeId> SegmentRecovery::holders_of(Offset end) const {
  std::vector<NodeId> holders{options_.self};
  for (const auto& [node, response] : responses_) {
    if (node == options_.self || !counts(options_, response)) continue;
    const FollowerLink* link = find_link(node);
    if (response.durable_end >= end || (link != nullptr && link->durable_end() >= end)) holders.push_back(node);
  }
  return holders;
}

const FollowerLink* SegmentRecovery::find_link(NodeId node) const {
  const auto found = std::ranges::find(links_, node, [](const auto& link) { return link->follower(); });
  return found == links_.end() ? nullptr : found->get();
}

}  // namespace walrus::replication
