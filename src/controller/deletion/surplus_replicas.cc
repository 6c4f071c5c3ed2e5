#include "controller/deletion/surplus_replicas.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/code_probe.h"
#include "base/limits.h"
#include "base/log.h"
#include "controller/repair/repair_plan.h"
#include "metadata/state/nodes/placement.h"
#include "metadata/state/partitions/changed_partitions.h"

namespace walrus::controller {

namespace {
constexpr std::size_t kMaxProposed = 64;
constexpr std::size_t kMaxChecks = 64;
constexpr std::uint64_t kSmallCheckBytes = 256 * limits::kKiB;
constexpr auto kNeededRecheckDelay = std::chrono::minutes(1);
}  // namespace

void SurplusReplicas::start() {
  subscription_ = shard_.metadata.subscribe(
      [this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) { follow(before.get(), *now); });
  follow(nullptr, *shard_.metadata.view());
}

void SurplusReplicas::stop() {
  subscription_.reset();
  timer_.cancel();
  checks_.clear();
}

void SurplusReplicas::check(PartitionId partition) {
  partitions_.insert(partition);
  run_within(DeletionContext::kRetryDelay);
}

void SurplusReplicas::follow(const metadata::View* before, const metadata::View& now) {
  bool more = false;
  metadata::each_changed_partition(
      before, now, [&](const metadata::PartitionInfo* earlier, const metadata::PartitionInfo& partition) {
        if (shard_.owns(partition.name) && may_have_surplus(earlier, partition)) {
          more |= partitions_.insert(partition.id);
        }
      });
  if (more) run_within(DeletionContext::kCloseDelay);
}

/// Whether the change of the partition may have left files here that the metadata does not list.
bool SurplusReplicas::may_have_surplus(const metadata::PartitionInfo* before,
                                       const metadata::PartitionInfo& now) const {
  bool found = false;
  const auto visit = [&](const metadata::SegmentInfo& segment, const metadata::SegmentInfo* earlier) {
    if (!segment.sealed() || segment.has_replica(self_)) return;
    const bool was_spare =
        earlier != nullptr && !earlier->sealed() && shard_.store.promised({now.id, segment.id}) != Epoch();
    // The deletion of evicted segments may not have reached this segment before it was recalled.
    const bool was_recalled = earlier != nullptr && earlier->evicted && !segment.evicted;
    // A segment that was opened and sealed since the view before may have a replica here.
    found |= was_spare || was_recalled || earlier == nullptr || earlier->has_replica(self_) ||
             (segment.discard_of(self_) != nullptr && earlier->discard_of(self_) == nullptr);
  };
  now.segments.each_changed(before != nullptr ? &before->segments : nullptr, visit);
  return found;
}

void SurplusReplicas::run_within(io::Duration delay) {
  if (!subscription_) return;  // stopped
  const io::TimePoint due = shard_.loop.now() + delay;
  if (timer_.armed() && due_ <= due) return;
  due_ = due;
  timer_ = shard_.loop.after(delay, [this] { run(); });
}

void SurplusReplicas::run() {
  steps_left_ = DeletionContext::kStepsPerRound;
  std::erase_if(checks_, [](const auto& check) { return !check.second.in_flight(); });
  std::erase_if(not_before_, [now = shard_.loop.now()](const auto& delayed) { return delayed.second <= now; });
  const metadata::ViewPtr view = shard_.metadata.view();
  const bool all_seen =
      partitions_.round(steps_left_, [&](PartitionId partition) { return delete_surplus(*view, partition); });
  if (!partitions_.empty()) {
    run_within(all_seen ? io::Duration(DeletionContext::kRetryDelay) : io::Duration(DeletionContext::kRoundDelay));
  }
}

/// True when nothing is left to do for the partition.
bool SurplusReplicas::delete_surplus(const metadata::View& view, PartitionId id) {
  const metadata::PartitionPtr partition = view.find_partition(id);
  if (partition == nullptr) return true;  // deleted, with all of its files
  --steps_left_;
  const auto keys = shard_.store.list(id);
  if (!keys) {
    log::error("topic {}: cannot list its surplus replicas: {}", id, keys.error().message());
    return false;
  }
  bool done = true;
  for (const metadata::SegmentInfo& segment : partition->segments.local()) {
    if (!segment.sealed() || segment.has_replica(self_) || segment.evicted) continue;
    const storage::SegmentKey key{id, segment.id};
    const bool here = std::ranges::binary_search(*keys, key);
    const bool decided = segment.discard_of(self_) != nullptr;
    if (!here && !decided) continue;
    done = false;
    // The last replica stays, although its discard is decided: repair lists it again when no holder is left.
    const bool allowed =
        decided ? metadata::held_beside(view, segment, self_) : metadata::enough_holders(view, *partition, segment);
    if (!allowed || proposing_.contains(key) || proposing_.size() >= kMaxProposed) continue;
    if (!decided && !may_begin_check(key, segment)) continue;
    if (steps_left_ == 0) break;
    --steps_left_;
    if (here && shard_.replicas.has_records_to_keep(key, segment.base, segment.end)) {
      shard_.replicas.seal_at(key, segment.base, segment.end, partition->after(segment).opened(),
                              [](const Result<bool>&) {});
      continue;
    }
    if (!decided) {
      checks_[key].start(check_and_discard(partition, key));
      continue;
    }
    if (here && !delete_replica(*partition, key)) break;
    propose(confirm_discard(view, *partition, segment, self_), key);
  }
  return done;
}

/// A check reads the whole segment from another node, so a large segment is checked only when no other check runs.
bool SurplusReplicas::may_begin_check(storage::SegmentKey key, const metadata::SegmentInfo& segment) const {
  if (checks_.contains(key) || not_before_.contains(key)) return false;
  return checks_.size() < (segment.bytes <= kSmallCheckBytes ? kMaxChecks : 1);
}

io::Flow<> SurplusReplicas::check_and_discard(metadata::PartitionPtr partition, storage::SegmentKey key) {
  const Surplus surplus = co_await shard_.check_surplus(key);
  if (surplus == Surplus::kRedundant) {
    co_return propose(discard_copy(*shard_.metadata.view(), *partition, *partition->find(key.segment), self_), key);
  }
  const io::Duration delay = surplus == Surplus::kNeeded ? kNeededRecheckDelay : DeletionContext::kRetryDelay;
  not_before_[key] = shard_.loop.now() + delay;
  run_within(DeletionContext::kCloseDelay);  // other segments may wait for their turn
}

bool SurplusReplicas::delete_replica(const metadata::PartitionInfo& partition, storage::SegmentKey key) {
  shard_.before_delete(key);
  shard_.replicas.forget(key);
  const Status deleted = shard_.store.discard(key);
  if (deleted) {
    code_probe<"a surplus replica is deleted">();
    log::info("topic {} segment {}: the surplus replica here is deleted", partition.name, key.segment);
  } else {
    log::error("topic {} segment {}: the surplus replica here cannot be deleted: {}", partition.name, key.segment,
               deleted.error().message());
  }
  return deleted.has_value();
}

void SurplusReplicas::propose(metadata::Command command, storage::SegmentKey key) {
  proposing_.insert(key);
  shard_.metadata.propose(std::move(command), guard_.wrap([this, key](const Result<metadata::Applied>& applied) {
    proposing_.erase(key);
    if (metadata::outcome_of(applied) && partitions_.contains(key.partition)) run_within(DeletionContext::kCloseDelay);
  }));
}

}  // namespace walrus::controller
