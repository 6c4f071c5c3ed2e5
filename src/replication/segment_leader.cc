#include "replication/segment_leader.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/limits.h"
#include "storage/record_batch.h"

namespace walrus::replication {

SegmentLeader::SegmentLeader(io::Loop& loop, io::Transport& transport, storage::Segment& segment,
                             const Replicas& replicas)
    : loop_(loop),
      segment_(segment),
      replicas_(replicas),
      quorum_(replicas.nodes.size(), replicas.identical ? segment.end() : segment.base()),
      opened_(replicas.nodes.size() == 1) {
  const auto own = std::ranges::find(replicas_.nodes, replicas_.self);
  WALRUS_ASSERT(own != replicas_.nodes.end(), "the leader of a segment is one of its replicas");
  self_index_ = static_cast<std::size_t>(own - replicas_.nodes.begin());
  quorum_.advance(self_index_, segment_.durable_end());
  for (std::size_t i = 0; i < replicas_.nodes.size(); ++i) {
    if (i != self_index_) add_link(loop, transport, i, replicas_.nodes[i]);
  }
  segment_.watch([this] { on_durable(); });
  if (!opened_) promise_own_epoch();
}

SegmentLeader::~SegmentLeader() {
  guard_.drop_all();
  for (const auto& link : links_) link->stop();
  if (!ended()) segment_.watch({});
  fail_waiting({ErrorCode::kOutcomeUnknown, "the leader of the segment stopped"});
  for (auto* waiting : {&this_round_, &next_round_}) {
    for (io::Done& done : std::exchange(*waiting, {})) done(fail(ErrorCode::kNotLeader));
  }
}

void SegmentLeader::promise_own_epoch() {
  segment_.promise(replicas_.epoch, guard_.wrap([this](const Status& promised) {
    if (!promised) return end_with(State::kFailed, {ErrorCode::kOutcomeUnknown, promised.error().message()});
    opened_ = true;
    for (const auto& link : links_) link->open();
    release_committed();
    if (moved_) moved_();
  }));
}

void SegmentLeader::add_link(io::Loop& loop, io::Transport& transport, std::size_t replica, NodeId node) {
  const LinkOptions options{.follower = node,
                            .key = segment_.key(),
                            .base = segment_.base(),
                            .epoch = replicas_.epoch,
                            .version = replicas_.version,
                            .bundler = replicas_.bundler,
                            .window = replicas_.windows != nullptr ? replicas_.windows->of(node) : nullptr};
  links_.push_back(std::make_shared<FollowerLink>(
      loop, transport, segment_, options,
      FollowerLink::Events{.on_ack = [this, replica](Offset durable_end) { on_ack(replica, durable_end); },
                           .on_fenced = [this] { fence(); },
                           .high_watermark = [this] { return high_watermark(); }}));
  if (replicas_.identical) links_.back()->begin_at_end();
}

Status SegmentLeader::append(std::string& batch, std::uint32_t records, AppendDone& done) {
  if (state_ != State::kOpen) return fail(ErrorCode::kNotLeader);
  if (stalled_) return fail(ErrorCode::kUnavailable, "too few replicas of the segment answer");
  const Offset first = segment_.end();
  storage::set_base_offset(batch, first);
  const SharedBytes shared =
      batch.size() <= limits::kCopiedBatchBytes ? SharedBytes::copy_of(batch) : SharedBytes(std::move(batch));
  if (Status appended = segment_.append(shared); !appended) {
    batch.assign(shared.view());
    return appended;
  }
  WALRUS_ASSERT(segment_.end() == first + records, "a batch takes as many offsets as its writer says");
  wait({.first = first, .end = segment_.end(), .done = std::move(done)});
  if (links_.empty()) return {};
  pace_.appended(end(), waiting_.back().since);
  for (const auto& link : links_) link->appended(first, shared);
  if (!follower_timeout_.armed()) watch_followers();
  return {};
}

void SegmentLeader::when_committed(Offset end, io::Done done) {
  if (end <= base() || (opened_ && end <= high_watermark())) return done({});
  if (ended()) return done(fail(ErrorCode::kNotLeader));
  if (stalled_) return done(fail(ErrorCode::kUnavailable, "too few replicas of the segment answer"));
  // Callbacks of earlier appends run first.
  if (!waiting_.empty()) end = std::max(end, waiting_.back().end);
  wait({.first = end, .end = end, .done = [done = std::move(done)](Result<Offset> committed) mutable {
          done(committed ? Status() : fail(committed.error()));
        }});
}

void SegmentLeader::wait(Waiting&& waiting) {
  if (!links_.empty()) waiting.since = loop_.turn_time();  // a lone replica has no use for the time
  if (waiting_.empty()) progress_ = waiting.since;
  waiting_.push_back(std::move(waiting));
  if (!links_.empty() && !timeout_.armed()) watch_quorum(limits::kQuorumTimeout);
}

void SegmentLeader::read(Offset from, std::size_t max_bytes, storage::BatchesDone done) {
  segment_.read(from, high_watermark(), max_bytes, std::move(done));
}

void SegmentLeader::on_durable() {
  quorum_.advance(self_index_, segment_.durable_end());
  if (!links_.empty()) watch_own_disk();
  release_committed();
  if (const Status status = segment_.status(); !status) {
    return end_with(State::kFailed, {ErrorCode::kOutcomeUnknown, status.error().message()});
  }
  if (moved_) moved_();
}

void SegmentLeader::on_ack(std::size_t replica, Offset durable_end) {
  quorum_.advance(replica, durable_end);
  watch_own_disk();
  release_committed();
  if (moved_) moved_();
}

void SegmentLeader::release_committed() {
  if (ended() || !opened_) return;
  if (high_watermark() == end()) stalled_ = false;
  if (!links_.empty() && !waiting_.empty() && waiting_.front().end <= high_watermark()) progress_ = loop_.turn_time();
  while (!waiting_.empty() && waiting_.front().end <= high_watermark()) {
    Waiting committed = std::move(waiting_.front());
    waiting_.pop_front();
    const bool replicated = !links_.empty() && committed.first < committed.end;
    if (replicated && replicas_.commit_times != nullptr) replicas_.commit_times->add(progress_ - committed.since);
    committed.done(committed.first);
  }
}

void SegmentLeader::watch_quorum(io::Duration timeout) {
  timeout_ = loop_.after(timeout, [this] {
    if (waiting_.empty() || ended()) return;
    const io::Duration waited = loop_.now() - progress_;
    if (waited < limits::kQuorumTimeout) return watch_quorum(limits::kQuorumTimeout - waited);
    if (waited < limits::kSlowQuorumTimeout && quorum_makes_progress()) return watch_quorum(limits::kHeartbeatInterval);
    stalled_ = true;
    fail_waiting({ErrorCode::kOutcomeUnknown, "too few replicas of the segment answer"});
    if (moved_) moved_();
  });
}

bool SegmentLeader::own_disk_works() const {
  return replicas_.store != nullptr && replicas_.store->written_at() > loop_.now() - limits::kQuorumTimeout;
}

/// A failover would only add work to replicas that are busy with other records.
bool SegmentLeader::quorum_makes_progress() const {
  const Offset awaited = waiting_.front().end;
  if (!opened_) return own_disk_works();
  const auto followers = std::ranges::count_if(
      links_, [awaited](const auto& link) { return link->durable_end() >= awaited || link->makes_progress(); });
  return std::cmp_greater_equal(followers + (own_disk_works() || segment_.durable_end() >= awaited ? 1 : 0),
                                quorum_.size());
}

void SegmentLeader::watch_followers() {
  timeout_at_ = end();
  follower_timeout_ = loop_.after(limits::kFollowerTimeout, [this] {
    if (lagging_.empty()) lagging_since_ = loop_.now();
    lagging_.clear();
    bool has_late_replica = segment_.durable_end() < timeout_at_;
    FollowerWindows* const windows = replicas_.windows;
    for (const auto& link : links_) {
      if (link->durable_end() >= timeout_at_) continue;
      has_late_replica = true;
      const bool sets_pace = windows != nullptr && windows->writers_wait_for(link->follower());
      if (!sets_pace || !link->makes_progress()) lagging_.push_back(link->follower());
    }
    const bool own_disk_sets_pace = windows != nullptr && windows->writers_wait_for_own_disk() && own_disk_works();
    if (segment_.durable_end() < timeout_at_ && !own_disk_sets_pace) lagging_.push_back(replicas_.self);
    if (end() > timeout_at_ || has_late_replica) watch_followers();
    if (!lagging_.empty() && lags_) lags_();
  });
}

void SegmentLeader::watch_own_disk() {
  if (!pace_.follows_append()) return;
  const io::TimePoint now = loop_.turn_time();
  const bool is_slow = pace_.moved(high_watermark(), segment_.durable_end(), now);
  if (!pace_.lacks_append_for(OwnDisk::kLate, now)) {
    late_.reset();
  } else if (!late_ && replicas_.windows != nullptr) {
    late_.emplace(replicas_.windows->own_disk());
    replicas_.windows->wait_for_replicas();
  }
  // The end of this append may be seconds away, and all that writers add until then delays the handover.
  const bool is_far_behind = late_ && pace_.lacks_append_for(OwnDisk::kFarBehind, now) &&
                             replicas_.windows->has_given_up_own_disk() && own_disk_works() &&
                             std::ranges::count(lagging_, replicas_.self) == 0;
  if (!is_far_behind && (!is_slow || own_disk_is_only_full())) return;
  loop_.post(guard_.wrap([this] {
    lagging_ = {replicas_.self};
    if (lags_) lags_();
  }));
}

/// When all disks are full, the slowest has the queue, even if it is only a little slower than the others.
bool SegmentLeader::own_disk_is_only_full() const {
  const FollowerWindows* const windows = replicas_.windows;
  if (windows == nullptr || windows->has_given_up_own_disk() || pace_.is_far_slower()) return false;
  if (windows->is_overloaded()) return true;
  return replicas_.store != nullptr && replicas_.store->has_queue_of(pace_.slow_latency()) && !pace_.falls_behind();
}

void SegmentLeader::confirm(io::Done done) {
  if (ended()) return done(fail(ErrorCode::kNotLeader));
  if (links_.empty()) return done({});
  next_round_.push_back(std::move(done));
  if (this_round_.empty()) start_round();
}

void SegmentLeader::start_round() {
  this_round_ = std::exchange(next_round_, {});
  const std::size_t needed = ack_quorum(replicas()) - 1;  // besides this node
  auto responses = std::make_shared<std::size_t>(0);
  round_timeout_ = loop_.after(limits::kQuorumTimeout, [this] {
    end_round(fail(ErrorCode::kUnavailable, "too few replicas of the segment answer"));
  });
  const std::uint64_t round = ++round_;
  for (const auto& link : links_) {
    link->ask(guard_.wrap([this, round, needed, responses] {
      if (round == round_ && ++*responses == needed) end_round({});
    }));
  }
}

void SegmentLeader::end_round(const Status& status) {
  ++round_;  // late responses do not count
  round_timeout_.cancel();
  for (io::Done& done : std::exchange(this_round_, {})) done(status);
  if (ended()) {
    for (io::Done& done : std::exchange(next_round_, {})) done(fail(ErrorCode::kNotLeader));
  } else if (!next_round_.empty() && this_round_.empty()) {
    start_round();
  }
}

void SegmentLeader::fence() {
  end_with(State::kFenced, {ErrorCode::kOutcomeUnknown, "the segment was taken over by another node"});
}

void SegmentLeader::end_with(State state, const Error& error) {
  const bool ended_before = ended();
  state_ = std::max(state_, state);
  if (ended_before) return;
  late_.reset();
  segment_.watch({});  // the segment may get another watcher, as a follower's
  for (const auto& link : links_) link->stop();
  fail_waiting(error);
  end_round(fail(ErrorCode::kNotLeader));
  if (moved_) moved_();
}

void SegmentLeader::fail_waiting(const Error& error) {
  std::deque<Waiting> failed = std::exchange(waiting_, {});
  for (Waiting& waiting : failed) waiting.done(fail(error));
}

bool SegmentLeader::is_on_all_but(NodeId node) const {
  for (std::size_t i = 0; i < replicas_.nodes.size(); ++i) {
    if (replicas_.nodes[i] != node && quorum_.durable_end(i) < end()) return false;
  }
  return true;
}

std::vector<NodeId> SegmentLeader::holders() const {
  std::vector<NodeId> holding;
  for (std::size_t i = 0; i < replicas_.nodes.size(); ++i) {
    if (quorum_.durable_end(i) >= high_watermark()) holding.push_back(replicas_.nodes[i]);
  }
  return holding;
}

}  // namespace walrus::replication
