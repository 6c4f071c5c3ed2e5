#include "controller/failover.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <memory>
#include <string>
#include <utility>

#include "base/log.h"
#include "controller/failover_rules.h"
#include "metadata/state/nodes/health.h"
#include "metadata/state/partitions/changed_partitions.h"
#include "metadata/state/partitions/sealing.h"

namespace walrus::controller {

namespace {

using replication::RecoveredEnd;
using replication::SegmentRecovery;

bool is_recoverer(const metadata::PartitionInfo& partition, NodeId self) {
  return partition.last().state == metadata::SegmentState::kSealing && partition.last().recoverer == self;
}

/// One attempt to find the end of a segment. Destroying this object stops the attempt.
struct RecoveryAttempt {
  std::shared_ptr<SegmentRecovery> recovery;
  ~RecoveryAttempt() {
    if (recovery) recovery->stop();
  }
};

/// Logs after 1, 2, 4, 8 … attempts.
void warn_of_failure(const metadata::PartitionInfo& partition, std::uint64_t attempts, const Error& error) {
  if (!std::has_single_bit(attempts)) return;
  log::warn("topic {} segment {}: its end is not found yet, attempt {}: {}", partition.name, partition.last().id,
            attempts,
            error.code == ErrorCode::kPoisoned ? "this node's replica is unusable: " + error.detail : error.message());
}

}  // namespace

Failover::Failover(io::Loop& loop, io::Transport& transport, metadata::MetadataClient& metadata,
                   replication::ReplicaTable& replicas, NodeId self, std::function<bool(std::string_view)> owns,
                   bool weaker_fsync, io::Duration restart_wait)
    : loop_(loop),
      transport_(transport),
      metadata_(metadata),
      replicas_(replicas),
      self_(self),
      owns_(std::move(owns)),
      weaker_fsync_(weaker_fsync),
      restart_wait_(loop, metadata, restart_wait, weaker_fsync) {}

Failover::~Failover() {
  stop();
  replicas_.set_restart_rules({});
}

void Failover::start() {
  replicas_.set_restart_rules(restart_wait_.rules());
  subscription_ = metadata_.subscribe(
      [this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) { follow(before.get(), *now); });
  follow(nullptr, *metadata_.view());
}

void Failover::stop() {
  subscription_.reset();
  turns_.clear();
  on_incomplete_ = nullptr;
}

void Failover::report(Problems& problems) const {
  const metadata::ViewPtr view = metadata_.view();
  for (const auto& [id, since] : sealing_since_) {
    const metadata::PartitionPtr partition = view->find_partition(id);
    if (!partition || loop_.now() - since < kProblemAfter || !metadata::is_available(*view, *partition)) continue;
    const auto& replicas = partition->last().replicas;
    const auto reporter = std::ranges::find_if(replicas, [&](NodeId node) { return view->is_up(node); });
    if (reporter == replicas.end() || *reporter != self_) continue;
    std::string advice =
        "Start the nodes that are down, and mend broken links; after a restart a failover waits for them for "
        "--restart-wait-s. If all reach each other, their logs tell why.";
    if (with_damage_.contains(id)) {
      advice += " A replica is damaged: `walrus-cli topic recover --lose-data` goes on with what the others have.";
    }
    problems.add(ProblemKind::kUnwritable, partition->name, "a failover does not find the end of the open segment",
                 advice);
  }
}

void Failover::follow(const metadata::View* before, const metadata::View& now) {
  restart_wait_.observe(now);
  if (before == nullptr || &before->deleted_partitions() != &now.deleted_partitions()) drop_deleted_partitions(now);
  if (before != nullptr && &before->nodes() != &now.nodes()) restart_attempts(*before, now);
  metadata::each_changed_partition(
      before, now, [&](const metadata::PartitionInfo* earlier, const metadata::PartitionInfo& partition) {
        if (owns_(partition.name)) follow_partition(earlier, partition);
      });
}

void Failover::drop_deleted_partitions(const metadata::View& now) {
  const auto deleted = [&](const auto& entry) { return now.find_partition(entry.first) == nullptr; };
  std::erase_if(hand_overs_, deleted);
  std::erase_if(turns_, deleted);
  std::erase_if(sealing_since_, deleted);
  std::erase_if(with_damage_, [&](PartitionId id) { return now.find_partition(id) == nullptr; });
}

/// An attempt may be waiting for the records of a node that is now down.
void Failover::restart_attempts(const metadata::View& before, const metadata::View& now) {
  const auto went_down = [&](NodeId node) { return before.is_up(node) && !now.is_up(node); };
  for (auto& [id, turn] : turns_) {
    const metadata::PartitionPtr partition = now.find_partition(id);
    if (!partition || !turn.flow.in_flight() || turn.seal_epoch != partition->last().seal_epoch) continue;
    if (std::ranges::none_of(partition->last().replicas, went_down)) continue;
    turn.flow.cancel();
    turn.flow.start(take_over(id));
  }
}

void Failover::follow_partition(const metadata::PartitionInfo* before, const metadata::PartitionInfo& partition) {
  const metadata::SegmentInfo& last = partition.last();
  const auto turn = turns_.find(partition.id);
  if (turn != turns_.end() && (!is_recoverer(partition, self_) || turn->second.seal_epoch != last.seal_epoch)) {
    turns_.erase(turn);
  }
  if (last.state == metadata::SegmentState::kSealing) {
    sealing_since_.try_emplace(partition.id, loop_.now());
  } else {
    sealing_since_.erase(partition.id);
    hand_overs_.erase(partition.id);
    with_damage_.erase(partition.id);
  }
  if (is_recoverer(partition, self_) && !turns_.contains(partition.id)) {
    Turn& begun = turns_[partition.id];
    begun.seal_epoch = last.seal_epoch;
    begun.flow.start(take_over(partition.id));
  }
  cut_sealed_replicas(before, partition);
}

io::Flow<> Failover::take_over(PartitionId id) {
  for (std::uint64_t attempts = 1;; ++attempts) {
    const metadata::PartitionPtr partition = metadata_.view()->find_partition(id);
    if (!partition || !is_recoverer(*partition, self_)) co_return;

    RecoveryAttempt attempt;
    const auto found = co_await io::completion<Result<RecoveredEnd>>([&](auto done) {
      attempt.recovery =
          std::make_shared<SegmentRecovery>(loop_, transport_, replicas_, recovery_options(*partition), done);
      attempt.recovery->start();
    });
    if (found) {
      const Status sealed = co_await seal_and_open_next(partition, *found);
      // With a conflict another command was first. Either way the view says what comes next.
      if (sealed || sealed.error().code == ErrorCode::kConflict) co_return;
      warn_of_failure(*partition, attempts, sealed.error());
    } else {
      warn_of_failure(*partition, attempts, found.error());
      if (attempt.recovery->found_damage()) with_damage_.insert(id);
      const auto earlier = hand_overs_.find(id);
      const unsigned hand_overs = earlier == hand_overs_.end() ? 0 : earlier->second;
      if (should_hand_over(found.error().code, attempts, hand_overs)) {
        co_await io::delay(loop_, hand_over_delay(hand_overs));
        hand_over(*partition);
      }
    }
    co_await io::delay(loop_, retry_delay(attempts));
  }
}

replication::RecoveryOptions Failover::recovery_options(const metadata::PartitionInfo& partition) const {
  const metadata::SegmentInfo& last = partition.last();
  const metadata::ViewPtr view = metadata_.view();
  std::vector<NodeId> gone;
  std::ranges::copy_if(last.replicas, std::back_inserter(gone),
                       [&](NodeId replica) { return metadata::disk_is_gone(*view, last, replica); });
  std::vector<NodeId> awaited;
  std::ranges::copy_if(last.replicas, std::back_inserter(awaited), [&](NodeId replica) {
    return replica != last.leader && metadata::can_work_on(*view, last, replica) && view->find_node(replica)->serves();
  });
  std::vector<NodeId> down;
  std::ranges::copy_if(last.replicas, std::back_inserter(down), [&](NodeId replica) { return !view->is_up(replica); });
  return {.key = {partition.id, last.id},
          .base = last.base,
          .seal_epoch = last.seal_epoch,
          .replicas = last.replicas,
          .self = self_,
          .gone = std::move(gone),
          .lose_data = last.lose_data,
          .version = view->version(),
          .awaited = std::move(awaited),
          .spare = metadata::choose_spare(*view, last),
          .down = std::move(down)};
}

/// The command is a compare-and-set: it may be proposed again when its outcome is unknown.
io::Flow<Status> Failover::seal_and_open_next(metadata::PartitionPtr partition, RecoveredEnd found) {
  metadata::Command command;
  metadata::CompleteSealAndOpen& complete = *command.mutable_complete_seal_and_open();
  complete.set_topic_id(partition->id.value());
  complete.set_segment_id(partition->last().id.value());
  complete.set_seal_epoch(partition->last().seal_epoch.value());
  complete.set_end(found.end.value());
  complete.set_hash(found.hash);
  complete.set_bytes(found.bytes);
  complete.set_latest_ms(found.latest_ms);
  complete.set_weaker_fsync(weaker_fsync_ || found.lost_unwritten);
  complete.set_unconfirmed(found.unconfirmed && metadata_.view()->has(metadata::Feature::kUnconfirmedSeals));
  complete.set_avoid_leader(metadata_.view()->has(metadata::Feature::kUnstableNodes));
  for (const NodeId holder : found.holders) complete.add_holders(holder.value());
  co_return co_await io::completion<Status>([&](auto done) {
    // The new view ends this flow before the proposal completes, so the callback writes the log line by itself.
    auto on_applied = [partition, end = found.end, holders = found.holders.size(), unconfirmed = found.unconfirmed,
                       done](const Result<metadata::Applied>& applied) mutable {
      const Status outcome = metadata::outcome_of(applied);
      if (outcome) {
        log::info("topic {} segment {}: ends at {}, held by {} nodes", partition->name, partition->last().id, end,
                  holders);
      }
      if (outcome && unconfirmed) {
        log::warn(
            "topic {}: it goes on at offset {} after a restart, without the word of every replica. If a disk has lost "
            "its last writes, later records are missing; the node that has them will move them to its quarantine",
            partition->name, end);
      }
      done(outcome);
    };
    metadata_.propose(std::move(command), std::move(on_applied));
  });
}

void Failover::hand_over(const metadata::PartitionInfo& partition) {
  const auto other = metadata::choose_recoverer(*metadata_.view(), partition.last());
  if (!other) return;
  ++hand_overs_[partition.id];
  metadata_.propose(metadata::begin_seal(partition, *other), [](const Result<metadata::Applied>&) {});
}

void Failover::cut_sealed_replicas(const metadata::PartitionInfo* before, const metadata::PartitionInfo& partition) {
  const auto visit = [&](const metadata::SegmentInfo& segment, const metadata::SegmentInfo* earlier) {
    // A single replica ends where the segment does, unless a truncation has shortened the segment.
    const bool may_be_longer = segment.replicas.size() > 1 || (earlier != nullptr && earlier->end > segment.end);
    if (!segment.sealed() || segment.cleaned() || !may_be_longer || !segment.has_replica(self_)) return;
    const bool cut_begun = replicas_.seal_began({partition.id, segment.id}, partition.after(segment).opened());
    if (needs_cut(segment, earlier, partition.last().id, cut_begun)) cut_at_end(partition, segment);
  };
  partition.segments.each_changed(before != nullptr ? &before->segments : nullptr, visit);
}

void Failover::cut_at_end(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment) {
  const storage::SegmentKey key{partition.id, segment.id};
  replicas_.seal_at(key, segment.base, segment.end, partition.after(segment).opened(),
                    guard_.wrap([this, name = partition.name, key](const Result<bool>& whole) {
                      if (!whole) {
                        return log::error("topic {} segment {}: {}", name, key.segment, whole.error().message());
                      }
                      if (*whole) return;
                      log::error("topic {} segment {}: this replica lacks records", name, key.segment);
                      if (on_incomplete_) on_incomplete_(key);
                    }));
}

}  // namespace walrus::controller
