// How a PartitionLeader ends: it rolls the segment, another replica seals it, or a fence stops it.
#include <algorithm>
#include <bit>
#include <optional>
#include <utility>

#include "base/code_probe.h"
#include "base/log.h"
#include "leader/partition_leader.h"
#include "metadata/await_barrier.h"
#include "metadata/await_proposal.h"
#include "metadata/state/nodes/placement.h"
#include "storage/record_batch.h"

namespace walrus::leader {

namespace {
constexpr auto kSealRetryDelay = std::chrono::milliseconds(50);
constexpr std::uint64_t kPromiseAttempts = 10;
}  // namespace

bool PartitionLeader::check(io::Duration regrow_delay, std::span<const NodeId> restarting) {
  reads_.groups().drop_idle();
  producers_.forget_silent();
  policy_.follow_budget(*context_.metadata.view(), partition_);
  followers_full_ = !placement_.check_follower_space();
  if (missing_records_ || state_ != State::kLeading || leader_.ended() || !may_roll()) return false;
  if (!idle()) restarting = {};
  const bool better_placement =
      placement_.better_exists(regrow_delay, restarting) || placement_.should_seal_on_full_disks(segment_.bytes());
  const Roll decided = policy_.at_check({.fill = fill(context_.loop.turn_time()),
                                         .may_roll_when_full = may_roll_when_full(),
                                         .better_placement = better_placement,
                                         .must_hand_over = placement_.must_hand_over(),
                                         .restarting = std::ranges::count(restarting, context_.options.self) > 0});
  if (decided != Roll::kNo) start_roll(decided == Roll::kTransfer);
  return decided != Roll::kNo;
}

bool PartitionLeader::move_elsewhere(std::vector<NodeId> avoid) {
  if (state_ != State::kLeading || missing_records_ || !leader_.opened() || !may_roll()) return false;
  const bool transfers = !placement_.better_exists({}, {});
  // A follower that has just returned is about to catch up. Until then the segment could only be sealed.
  const bool catching_up = leader_.holders().size() < leader_.replicas() || !leader_.lagging().empty();
  if (transfers && idle() && catching_up) return false;
  avoid_ = std::move(avoid);
  start_roll(transfers);
  return true;
}

bool PartitionLeader::may_roll() const {
  return context_.metadata.in_contact() && context_.loop.now() >= no_roll_before_;
}

Status PartitionLeader::admit_on_full_followers(std::string_view batch) {
  const Status space = placement_.check_follower_space();
  followers_full_ = !space;
  const auto header = storage::parse_batch_header(batch);
  return space || (header && header->control()) ? Status() : leave_full_disks(space.error(), false);
}

Status PartitionLeader::leave_full_disks(Error refusal, bool own_is_full) {
  if (!may_roll() || !placement_.can_leave_full_disks(own_is_full)) return fail(std::move(refusal));
  log::info("topic {}: rolls segment {} to other nodes: {}", name_, segment_id_, refusal.message());
  if (own_is_full) avoid_ = {context_.options.self};
  start_roll();
  return fail(ErrorCode::kNotLeader);
}

void PartitionLeader::roll_without_slow_replicas() {
  if (std::ranges::count(leader_.lagging(), context_.options.self) > 0) context_.options.report_slow_disk();
  const bool in_grace = idle() && context_.loop.now() < idle_from_ + context_.options.restart_grace;
  if (state_ != State::kLeading || !may_roll() || !placement_.gains_without_slow_replicas(in_grace)) return;
  code_probe<"a segment rolls since a replica lags">();
  log::info("topic {}: rolls segment {}, since {} of its replicas lag too far", name_, segment_id_,
            leader_.lagging().size());
  start_roll();
}

void PartitionLeader::start_roll(bool only_for_leader) {
  prefers_transfer_ = only_for_leader && idle() && context_.metadata.view()->has(metadata::Feature::kLeaderTransfer);
  roll_.start(roll());
  on_progress();
}

void PartitionLeader::on_progress() {
  transactions_.on_high_watermark();
  reads_.wake();
  if (sealing_or_retired()) return;
  if (leader_.fenced()) return fence();
  if (missing_records_) return;
  const bool failed = leader_.ended() || !segment_.status();
  const bool needs_failover = replicated() && (failed || leader_.stalled());
  const bool waits = (needs_failover || (failed && state_ == State::kLeading)) && !placement_.may_end_after_failure();
  if (needs_failover && !failed && !leader_.opened()) context_.options.report_slow_disk();  // no durable promise yet
  if (needs_failover && !waits) {
    if (failed) {
      request_failover("its leader's disk failed");
    } else {
      context_.seals.ask_for_lack_of_quorum(partition_, epoch(), context_.loop.now());
    }
  }
  if (needs_failover || waits) {
    ask_again_ = context_.loop.after(kSealRetryDelay, [this] { on_progress(); });
    return;
  }
  // A lone replica that has failed ends at the high watermark. Appends past it got kOutcomeUnknown.
  if (failed && state_ == State::kLeading) roll_.start(roll());
  if (state_ == State::kDraining && leader_.drained()) drained_.send();
}

io::Flow<> PartitionLeader::roll() {
  state_ = State::kDraining;
  leading_until_ = context_.loop.now();
  if (!co_await next_can_open()) {
    no_roll_before_ = context_.loop.now() + limits::kSuspectAfter;
    state_ = State::kLeading;
    avoid_.clear();
    co_return;
  }
  while (!leader_.drained()) co_await drained_.next();  // signalled by on_progress() once all appends are committed

  leader_.close();
  reads_.groups().freeze();
  state_ = State::kSealing;
  reads_.end_waiters();
  log::debug("topic {}: segment {} is complete with {} records, opening the next", name_, segment_id_, entries());

  std::uint64_t failures = 0;
  for (;;) {
    const Status synced = co_await sync_end(failures);
    if (synced) break;
    report_delay(synced.error(), ++failures);
    co_await io::delay(context_.loop, kSealRetryDelay);
  }

  // The proposal carries the position of GET's cursor. The positions of all other groups must be in Raft first.
  while (reads_.groups().unwritten()) {
    co_await io::completion<Status>([this](auto done) { context_.flush_groups(std::move(done)); });
    if (reads_.groups().unwritten()) co_await io::delay(context_.loop, kSealRetryDelay);
  }

  for (;;) {
    const auto outcome = co_await metadata::await_proposal(context_.metadata, seal_command());
    // Applied, or another command came first: either way the new view retires this leader.
    if (outcome || outcome.error().code == ErrorCode::kConflict) co_return;
    report_delay(outcome.error(), ++failures);
    co_await io::delay(context_.loop, kSealRetryDelay);
  }
}

/// Whether a Raft majority responds. Without a majority the roll would only block a segment that can still accept
/// records. A segment that has failed is rolled in any case.
io::Flow<bool> PartitionLeader::next_can_open() {
  if (!segment_.status()) co_return true;
  const std::optional<Status> responded =
      co_await io::with_timeout(context_.loop, limits::kQuorumTimeout, metadata::await_barrier(context_.metadata));
  co_return responded && *responded;
}

void PartitionLeader::report_delay(const Error& error, std::uint64_t failures) const {
  if (!std::has_single_bit(failures)) return;  // less and less often
  log::warn("topic {}: the roll of segment {} waits: {}", name_, segment_id_, error.message());
}

/// The promise is durable only after all records that were appended before it.
///
/// With fsync always a quorum has synced every committed record. That quorum need not include this node, so the roll
/// does not wait for a disk that hangs here.
///
/// A lone replica resumes its segment after a restart, and must not append to it while the proposal from before the
/// restart is in flight. So it always promises. If its WAL cannot be written after some attempts, it goes on without
/// the promise, so that the partition soon has another node.
io::Flow<Status> PartitionLeader::sync_end(std::uint64_t failures) {
  const bool counts_unsynced = segment_.durable_end() > segment_.logged_end();
  const bool synced = context_.options.fsync.always() && !counts_unsynced;
  if (synced && replicated()) co_return Status();
  const auto committed_records_lost = [this] { return !segment_.status() && segment_.logged_end() < high_watermark(); };
  if (committed_records_lost()) {
    ask_for_recovery();
    co_return segment_.status();
  }
  io::Timer timeout;
  if (replicated()) timeout = context_.loop.after(limits::kQuorumTimeout, [this] { ask_for_recovery(); });
  const Status promised =
      co_await io::completion<Status>([this](auto done) { segment_.promise(epoch(), std::move(done)); });
  if ((!promised && !synced) || committed_records_lost()) {
    ask_for_recovery();
    co_return promised ? segment_.status() : promised;
  }
  // One failed write says nothing about the next: the WAL continues in another file.
  if (!promised && failures < kPromiseAttempts) co_return promised;
  co_return Status();
}

void PartitionLeader::request_failover(std::string_view why) {
  context_.seals.ask(partition_, epoch(), SealRequests::Recoverer::kAnother, why);
}

/// Asks another replica to find the end. A lone replica that has lost committed records ends where its WAL does.
void PartitionLeader::ask_for_recovery() {
  if (replicated()) return request_failover("its leader's disk failed or hangs");
  if (segment_.status()) return;
  context_.seals.ask(partition_, epoch(), SealRequests::Recoverer::kSelf,
                     "its WAL lacks records that were acknowledged");
}

metadata::Command PartitionLeader::seal_command() const {
  metadata::Command command;
  metadata::SealAndOpen& seal = *command.mutable_seal_and_open();
  seal.set_topic_id(partition_.value());
  seal.set_segment_id(segment_id_.value());
  seal.set_epoch(leader_.epoch().value());
  seal.set_end(leader_.high_watermark().value());
  seal.set_shared_cursor(reads_.groups().shared().position().value());
  seal.set_hash(leader_.hash());
  seal.set_bytes(segment_.bytes());
  seal.set_latest_ms(segment_.times().value_or(storage::TimeRange{}).latest_ms);
  // A leader that has failed counts as drained, but its followers may have records past the high watermark.
  seal.set_prefer_transfer(prefers_transfer_ && leader_.opened() && leader_.high_watermark() == leader_.end());
  for (const NodeId holder : leader_.holders()) seal.add_holders(holder.value());
  for (const NodeId slow : leader_.lagging()) seal.add_avoid(slow.value());
  for (const NodeId node : avoid_) seal.add_avoid(node.value());
  return command;
}

void PartitionLeader::retire(const metadata::PartitionInfo* partition) {
  const metadata::SegmentInfo* sealed = partition != nullptr ? partition->find(segment_id_) : nullptr;
  stop_rolling();
  leader_.close();
  // A recovery, a follower or the next leader watches the segment from now on.
  if (missing_records_ || (sealed != nullptr && sealed->epoch != epoch())) leader_.fence();
  reads_.end();
  if (!replicated()) segment_.seal();  // with followers, ReplicaTable seals the file at the decided end
}

void PartitionLeader::fence() {
  stop_rolling();
  reads_.end();
  leader_.fence();
}

void PartitionLeader::stop_rolling() {
  state_ = State::kRetired;
  producers_.release();
  roll_.cancel();
  ask_again_.cancel();
}

}  // namespace walrus::leader
