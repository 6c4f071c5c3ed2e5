#include "leader/leader_client.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "io/message.h"
#include "leader/state_json.h"
#include "metadata/state/nodes/health.h"
#include "peer.pb.h"
#include "replication/batch_body.h"

namespace walrus::leader {

namespace {

constexpr auto kOutcomeRetryDelay = std::chrono::milliseconds(20);
constexpr auto kStateCatchUpTimeout = std::chrono::seconds(1);

/// The payloads of a TAKE reply as views into its body.
Result<cursors::Taken> taken_from(const io::Message& message) {
  WALRUS_ASSIGN(const auto header, io::parse_header<peer::TakeReply>(message, peer::TAKE_REPLY));
  cursors::Taken taken{.at_end = header.at_end(), .owners = {message.body}};
  std::string_view rest = message.body.view();
  for (const std::uint32_t size : header.sizes()) {
    if (size > rest.size()) return fail(ErrorCode::kOutcomeUnknown, "malformed answer from the topic's leader");
    taken.payloads.push_back(rest.substr(0, size));
    rest.remove_prefix(size);
  }
  return taken;
}

Watermarks watermarks_in(const auto& reply, std::uint64_t high) {
  return {Offset(high), Offset(reply.has_last_stable() ? reply.last_stable() : high), reply.aborts_version()};
}

Result<Watermarks> watermarks_from(const io::Message& message) {
  WALRUS_ASSIGN(const auto reply, io::parse_header<peer::WatchReply>(message, peer::WATCH_REPLY));
  return watermarks_in(reply, reply.commit());
}

Result<TailRead> tail_from(const io::Message& message) {
  const auto header = io::parse_header<peer::FetchReply>(message, peer::FETCH_REPLY);
  auto batches = replication::split_batches(message.body);
  if (!header || !batches) return fail(ErrorCode::kUnavailable, "malformed answer from the topic's leader");
  return TailRead::of(std::move(*batches), watermarks_in(*header, header->readable_end()));
}

/// Of an AppendReply, or of an OutcomeReply that has an offset. `append_time_ms` is as in AppendConditions.
Offset stored_at(const auto& reply, std::int64_t* append_time_ms) {
  if (append_time_ms != nullptr && reply.has_append_time_ms()) *append_time_ms = reply.append_time_ms();
  return Offset(reply.first_offset());
}

Result<Offset> outcome_from(const Result<io::Message>& message, std::int64_t* append_time_ms) {
  const auto reply =
      message ? io::parse_header<peer::OutcomeReply>(*message, peer::OUTCOME_REPLY) : fail(message.error());
  if (reply && reply->has_first_offset()) return stored_at(*reply, append_time_ms);
  if (reply && reply->not_stored()) return fail(ErrorCode::kNotLeader, "its leader has not stored it");
  return fail(ErrorCode::kOutcomeUnknown, "the topic's leader cannot tell");
}

Result<OpenSegmentState> open_state_from(const io::Message& message) {
  WALRUS_ASSIGN(const auto reply, io::parse_header<peer::StateReply>(message, peer::STATE_REPLY));
  if (!message.body.empty()) return parse_open_state(message.body.view());  // from a node of an earlier version
  WALRUS_ASSIGN(const SyncPolicy fsync, parse_sync_policy(reply.default_fsync()));
  return OpenSegmentState{.high_watermark = Offset(reply.commit()),
                          .cursor = Offset(reply.cursor()),
                          .default_fsync = fsync,
                          .damage = reply.damage(),
                          .last_stable = Offset(reply.last_stable()),
                          .held_back_by = reply.held_back_by(),
                          .version = reply.version()};
}

/// Reads the reply whose header has nothing but one offset.
template <class Header>
auto offset_reader(std::uint16_t type, std::uint64_t (Header::*offset)() const) {
  return [type, offset](const io::Message& message) -> Result<Offset> {
    WALRUS_ASSIGN(const auto header, io::parse_header<Header>(message, type));
    return Offset((header.*offset)());
  };
}

}  // namespace

Status LeaderClient::reachable(const metadata::PartitionInfo& partition) const {
  const NodeId leader = partition.last().leader;
  const metadata::ViewPtr view = metadata_.view();
  const metadata::Contact& contact = metadata_.contact();
  if (contact.is_detached() && !contact.is_on_side(leader)) return fail(metadata::detached_error());
  const metadata::NodeInfo* const unreachable =
      std::ranges::count(contact.unreachable, leader) > 0 ? view->find_node(leader) : nullptr;
  if (unreachable != nullptr && unreachable->serves()) {  // and so goes on leading
    return fail(ErrorCode::kDetached, fmt::format("this node is cut off from node {}, which leads the topic", leader));
  }
  if (!metadata::out_of_reach(*view, self_, leader)) return {};
  return fail(ErrorCode::kUnavailable,
              fmt::format("node {}, which leads the topic, is {}", leader, view->is_up(leader) ? "cut off" : "down"));
}

template <class Request>
Request LeaderClient::request_for(const metadata::PartitionInfo& partition) const {
  Request request;
  request.set_topic_id(partition.id.value());
  request.set_segment_id(partition.last().id.value());
  if constexpr (requires { request.set_epoch(0); }) request.set_epoch(partition.last().epoch.value());
  request.set_version(metadata_.view()->version());
  return request;
}

template <class Request, class Done, class AskHere, class Fill, class ReadReply>
void LeaderClient::ask(const metadata::PartitionInfo& partition, std::uint16_t type, Done done, AskHere ask_here,
                       Fill fill, ReadReply read_reply, io::Duration timeout) {
  const Status quorum = has_quorum(partition);
  const bool needs_quorum = type != peer::FETCH && type != peer::WATCH;  // committed records can be read without
  if (!quorum && needs_quorum) return done(fail(quorum.error()));
  if (local(partition)) {
    auto leader = leaders_.find(partition);
    if (!leader) return done(fail(quorum ? leader.error() : quorum.error()));
    return ask_here(**leader, std::move(done));
  }
  if (Status up = reachable(partition); !up) return done(fail(up.error()));
  auto request = request_for<Request>(partition);
  fill(request);
  transport_.call(partition.last().leader, io::make_message(type, request), timeout,
                  [done = std::move(done), read_reply](Result<io::Message> reply) mutable {
                    if (!reply) return done(fail(reply.error()));
                    done(read_reply(*reply));
                  });
}

std::optional<Watermarks> LeaderClient::local_watermarks(const metadata::PartitionInfo& partition,
                                                         Isolation isolation) {
  if (!local(partition)) return std::nullopt;
  const auto leader = leaders_.find(partition);
  // With records missing, a reader at the end must ask the leader, and get its error.
  if (!leader || (*leader)->missing_records() || !(*leader)->reads().serves(isolation)) return std::nullopt;
  return (*leader)->reads().watermarks();
}

std::optional<LeaderClient::Ends> LeaderClient::local_ends(const metadata::PartitionInfo& partition) {
  if (!local(partition)) return std::nullopt;
  const auto leader = leaders_.find(partition);
  if (!leader || (*leader)->missing_records()) return std::nullopt;
  return Ends{.committed = (*leader)->reads().watermarks().high, .appended = (*leader)->appended_end()};
}

void LeaderClient::append(const metadata::PartitionInfo& partition, const std::shared_ptr<std::string>& batch,
                          const AppendConditions& conditions, StreamPosition position,
                          replication::SegmentLeader::AppendDone done) {
  if (const Status quorum = has_quorum(partition); !quorum) return done(fail(quorum.error()));
  if (local(partition)) {
    auto leader = leaders_.find(partition);
    if (!leader) return done(fail(leader.error()));
    // The leader gets a copy if the message of an earlier attempt still holds the bytes, or if the leader may refuse or
    // lose them.
    const bool keep = batch.use_count() > 1 || conditions.conditional() || conditions.outcome_wait > io::Duration(0);
    // A leader that ends within append() runs `done` at once, which may free or reuse `batch`.
    const std::shared_ptr<std::string> shared = batch;  // NOLINT(performance-unnecessary-copy-initialization)
    std::string bytes = keep ? *shared : std::move(*shared);
    const Status appended = (*leader)->append(bytes, conditions, done);
    if (!keep) *shared = std::move(bytes);  // unchanged after an error, else empty memory to reuse
    if (!appended) done(fail(appended.error()));
    return;
  }
  if (Status up = reachable(partition); !up) return done(fail(up.error()));
  auto on_reply = [done = std::move(done), time_ms = conditions.append_time_ms](Result<io::Message> reply) mutable {
    if (!reply) return done(fail(reply.error()));
    auto header = io::parse_header<peer::AppendReply>(*reply, peer::APPEND_REPLY);
    if (!header) return done(fail(ErrorCode::kOutcomeUnknown, "malformed answer from the topic's leader"));
    done(stored_at(*header, time_ms));
  };
  auto request = request_for<peer::Append>(partition);
  request.set_stream(position.stream);
  request.set_sequence(position.sequence);
  request.set_records(conditions.records);
  if (conditions.expected_end) request.set_expected_end(conditions.expected_end->value());
  if (conditions.token) request.set_token(*conditions.token);
  request.set_transaction_serial(conditions.transaction.serial);
  request.set_transaction_version(conditions.transaction.version);
  request.set_starts_at_zero(conditions.transaction.starts_at_zero);
  request.set_follows_unwritten(conditions.transaction.follows_unwritten);
  request.set_outcome_wait_ms(static_cast<std::uint32_t>(conditions.outcome_wait / std::chrono::milliseconds(1)));
  transport_.call(partition.last().leader, io::make_message(peer::APPEND, request, SharedBytes(batch, *batch)),
                  std::max<io::Duration>(conditions.outcome_wait, limits::kCallTimeout), std::move(on_reply));
}

void LeaderClient::ask_for_outcome(io::Loop& loop, const SentTo& sent, io::TimePoint deadline,
                                   replication::SegmentLeader::AppendDone done) {
  const metadata::ViewPtr view = metadata_.view();
  const metadata::PartitionPtr partition = view->find_partition(sent.partition);
  if (loop.now() >= deadline || metadata::out_of_reach(*view, self_, sent.leader) || !partition ||
      !has_quorum(*partition) || std::ranges::count(metadata_.contact().unreachable, sent.leader) > 0) {
    return done(
        fail(ErrorCode::kOutcomeUnknown, fmt::format("node {}, which led the topic, does not tell", sent.leader)));
  }
  peer::Outcome request;
  request.set_topic_id(sent.partition.value());
  request.set_epoch(sent.epoch.value());
  request.set_version(view->version());
  request.set_stream(sent.position.stream);
  request.set_sequence(sent.position.sequence);
  auto on_reply = [this, &loop, sent, deadline, done = std::move(done)](const Result<io::Message>& reply) mutable {
    // A node of an earlier version does not know this request.
    if (reply || reply.error().code == ErrorCode::kCorrupt) return done(outcome_from(reply, sent.append_time_ms));
    const auto pause = std::make_shared<io::Timer>();
    *pause = loop.after(kOutcomeRetryDelay,
                        guard_.wrap([this, &loop, sent, deadline, pause, done = std::move(done)]() mutable {
                          ask_for_outcome(loop, sent, deadline, std::move(done));
                        }));
  };
  transport_.call(sent.leader, io::make_message(peer::OUTCOME, request), deadline - loop.now(),
                  guard_.wrap(std::move(on_reply)));
}

void LeaderClient::take(const metadata::PartitionInfo& partition, std::uint32_t max_records, std::size_t max_bytes,
                        cursors::TakeDone done) {
  ask<peer::Take>(
      partition, peer::TAKE, std::move(done),
      [&](PartitionLeader& leader, cursors::TakeDone taken) {
        leader.reads().take(max_records, max_bytes, std::move(taken));
      },
      [&](peer::Take& request) {
        request.set_max_records(max_records);
        request.set_max_bytes(static_cast<std::uint32_t>(max_bytes));
      },
      taken_from);
}

void LeaderClient::state(const metadata::PartitionInfo& partition, StateDone done) {
  auto add_segments = [this, id = partition.id, epoch = partition.last().epoch,
                       done = std::move(done)](const Result<OpenSegmentState>& open) mutable {
    if (!open) return done(fail(open.error()));
    // The segments are as new as the leader's, unless this node cannot catch up.
    metadata_.wait_for(open->version, kStateCatchUpTimeout,
                       guard_.wrap([this, id, epoch, told = *open, done = std::move(done)](const Status&) mutable {
                         done(PartitionState::in(*metadata_.view(), id, epoch, std::move(told)));
                       }));
  };
  ask<peer::State>(
      partition, peer::STATE, OpenStateDone(guard_.wrap(std::move(add_segments))),
      [](PartitionLeader& leader, OpenStateDone callback) { leader.reads().state(std::move(callback)); },
      [](peer::State& request) { request.set_typed(true); }, open_state_from);
}

void LeaderClient::read(const metadata::PartitionInfo& partition, Offset from, std::size_t max_bytes,
                        Isolation isolation, TailReadDone done, io::DiskClass disk_class) {
  ask<peer::Fetch>(
      partition, peer::FETCH, std::move(done),
      [&](PartitionLeader& leader, TailReadDone read) {
        const Status quorum = has_quorum(partition);
        if (!quorum && from >= leader.reads().watermarks().readable_end(isolation)) return read(fail(quorum.error()));
        leader.reads().read(from, max_bytes, isolation, std::move(read), disk_class);
      },
      [&](peer::Fetch& request) {
        request.set_from(from.value());
        request.set_read_committed(isolation == Isolation::kReadCommitted);
        request.set_max_bytes(static_cast<std::uint32_t>(max_bytes));
        request.set_background(disk_class != io::DiskClass::kReads);
      },
      tail_from);
}

void LeaderClient::await_end(const metadata::PartitionInfo& partition, Isolation isolation, Offset beyond,
                             io::Duration max_wait, WatermarksDone done) {
  ask<peer::Watch>(
      partition, peer::WATCH, std::move(done),
      [&](PartitionLeader& leader, WatermarksDone moved) {
        leader.reads().await_end(isolation, beyond, max_wait, std::move(moved));
      },
      [&](peer::Watch& request) {
        request.set_beyond(beyond.value());
        request.set_read_committed(isolation == Isolation::kReadCommitted);
        request.set_max_wait_ms(static_cast<std::uint32_t>(max_wait / std::chrono::milliseconds(1)));
      },
      watermarks_from, max_wait + limits::kCallTimeout);
}

void LeaderClient::group(const metadata::PartitionInfo& partition, cursors::GroupCall call, cursors::GroupDone done) {
  const io::Duration timeout = call.wait + limits::kCallTimeout;
  ask<peer::Group>(
      partition, peer::GROUP, std::move(done),
      [&](PartitionLeader& leader, cursors::GroupDone callback) {
        leader.reads().group(std::move(call), std::move(callback));
      },
      [&](peer::Group& request) { cursors::write_call(call, request); }, cursors::group_response_from, timeout);
}

void LeaderClient::describe_producers(const metadata::PartitionInfo& partition, ProducersDone done) {
  ask<peer::Producers>(
      partition, peer::PRODUCERS, std::move(done),
      [](PartitionLeader& leader, ProducersDone callback) { callback(leader.describe_producers()); },
      [](peer::Producers&) {},
      [](const io::Message& reply) { return io::parse_header<peer::ProducersReply>(reply, peer::PRODUCERS_REPLY); });
}

void LeaderClient::find_end(const metadata::PartitionInfo& partition, Isolation isolation, storage::OffsetDone done) {
  ask<peer::Locate>(
      partition, peer::LOCATE, std::move(done),
      [&](PartitionLeader& leader, storage::OffsetDone found) { leader.reads().find_end(isolation, std::move(found)); },
      [&](peer::Locate& request) {
        request.set_end(true);
        request.set_read_committed(isolation == Isolation::kReadCommitted);
      },
      offset_reader(peer::LOCATE_REPLY, &peer::LocateReply::offset));
}

void LeaderClient::find_time(const metadata::PartitionInfo& partition, std::int64_t timestamp_ms,
                             storage::OffsetDone done) {
  ask<peer::Locate>(
      partition, peer::LOCATE, std::move(done),
      [&](PartitionLeader& leader, storage::OffsetDone found) {
        leader.reads().find_time(timestamp_ms, std::move(found));
      },
      [&](peer::Locate& request) { request.set_timestamp_ms(timestamp_ms); },
      offset_reader(peer::LOCATE_REPLY, &peer::LocateReply::offset));
}

void LeaderClient::find_max_time(const metadata::PartitionInfo& partition, TimeDone done) {
  ask<peer::Locate>(
      partition, peer::LOCATE, std::move(done),
      [](PartitionLeader& leader, TimeDone callback) { callback(leader.reads().max_time()); },
      [](peer::Locate& request) { request.set_max_time(true); },
      [](const io::Message& message) -> Result<std::int64_t> {
        WALRUS_ASSIGN(const auto reply, io::parse_header<peer::LocateReply>(message, peer::LOCATE_REPLY));
        if (!reply.has_max_time_ms()) return fail(ErrorCode::kNotLeader, "the topic's leader runs an older version");
        return reply.max_time_ms();
      });
}

void LeaderClient::await_appended(const metadata::PartitionInfo& partition, storage::OffsetDone done) {
  ask<peer::Settle>(
      partition, peer::SETTLE, std::move(done),
      [](PartitionLeader& leader, storage::OffsetDone callback) { leader.reads().await_appended(std::move(callback)); },
      [](peer::Settle&) {},
      [](const io::Message& reply) -> Result<Offset> {
        const auto end = offset_reader(peer::SETTLE_REPLY, &peer::SettleReply::end)(reply);
        // FENCE has raised the partition's token already.
        if (!end) return fail(ErrorCode::kOutcomeUnknown, "malformed answer from the topic's leader");
        return *end;
      });
}

}  // namespace walrus::leader
