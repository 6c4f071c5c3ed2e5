#include "controller/deletion/file_deletion.h"

#include <utility>

#include "base/log.h"
#include "base/partition_names.h"
#include "metadata/state/partitions/changed_partitions.h"

namespace walrus::controller {

namespace {
// Deletions in one confirmation; their ids must fit into a command (limits::kMaxCommandBytes).
constexpr std::size_t kMaxConfirmed = 1000;

/// `earlier` is null for a partition that this node sees for the first time.
bool may_have_dropped_segments(const metadata::PartitionInfo* earlier, const metadata::PartitionInfo& now) {
  const SegmentId first = earlier != nullptr ? earlier->segments.front().id : SegmentId(0);
  const SegmentId next_cleaned = earlier != nullptr ? earlier->cleaning->next_id : metadata::kFirstCleanedId;
  return now.segments.front().id != first || now.cleaning->next_id != next_cleaned ||
         now.last_eviction != (earlier != nullptr ? earlier->last_eviction : 0);
}
}  // namespace

void FileDeletion::start() {
  subscription_ = shard_.metadata.subscribe(
      [this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) { follow(before.get(), *now); });
  follow(nullptr, *shard_.metadata.view());
  surplus_.start();
}

void FileDeletion::check(PartitionId partition) {
  surplus_.check(partition);
  const metadata::PartitionPtr listed = shard_.metadata.view()->find_partition(partition);
  if (!subscription_ || !listed || listed->last_eviction == 0) return;
  partitions_.insert(partition);
  run_soon(DeletionContext::kRetryDelay);
}

void FileDeletion::stop() {
  surplus_.stop();
  subscription_.reset();
  timer_.cancel();
}

void FileDeletion::follow(const metadata::View* before, const metadata::View& now) {
  note_trims(before, now);
  if (before == nullptr || &before->deleted_partitions() != &now.deleted_partitions()) note_deletions(now);
  if (!partitions_.empty()) run_soon(DeletionContext::kCloseDelay);
}

void FileDeletion::note_trims(const metadata::View* before, const metadata::View& now) {
  metadata::each_changed_partition(
      before, now, [&](const metadata::PartitionInfo* earlier, const metadata::PartitionInfo& partition) {
        if (may_have_dropped_segments(earlier, partition) && shard_.owns(partition.name)) {
          partitions_.insert(partition.id);
        }
      });
}

void FileDeletion::note_deletions(const metadata::View& now) {
  for (const auto& [id, partition] : now.deleted_partitions()) {
    if (must_confirm(partition, id)) partitions_.insert(id);
  }
}

bool FileDeletion::must_confirm(const metadata::DeletedPartition& partition, PartitionId id) const {
  return partition.nodes.contains(self_) && shard_.owns(partition.name) && !confirming_.contains(id);
}

void FileDeletion::run_soon(io::Duration delay) {
  if (timer_.armed()) return;
  timer_ = shard_.loop.after(delay, [this] { run(); });
}

void FileDeletion::run() {
  steps_left_ = DeletionContext::kStepsPerRound;
  const metadata::ViewPtr view = shard_.metadata.view();
  const bool all_seen =
      partitions_.round(steps_left_, [&](PartitionId partition) { return delete_unneeded(*view, partition); });
  if (all_seen || deleted_.size() >= kMaxConfirmed) confirm_deletions();
  if (!partitions_.empty()) {
    run_soon(all_seen ? io::Duration(DeletionContext::kRetryDelay) : io::Duration(DeletionContext::kRoundDelay));
  }
}

bool FileDeletion::delete_unneeded(const metadata::View& view, PartitionId id) {
  if (const metadata::PartitionPtr partition = view.find_partition(id)) {
    return delete_dropped(id, partition.get());
  }
  const auto deleted = view.deleted_partitions().find(id);
  if (deleted == view.deleted_partitions().end() || !must_confirm(deleted->second, id)) return true;
  if (!delete_dropped(id, nullptr)) return false;
  if (const Status deletion = shard_.store.remove_topic(id); !deletion) {
    log::error("topic {}: its directory cannot be deleted: {}", id, deletion.error().message());
    return false;
  }
  deleted_.push_back(id);
  confirming_.insert(id);
  return true;
}

bool FileDeletion::delete_dropped(PartitionId partition, const metadata::PartitionInfo* listed) {
  --steps_left_;
  const auto keys = shard_.store.list(partition);
  if (!keys) {
    log::error("topic {}: cannot list its files: {}", PartitionNames::of(partition), keys.error().message());
    return false;
  }
  for (const storage::SegmentKey& key : *keys) {
    if (listed != nullptr && !listed->has_left_nodes(key.segment)) continue;
    if (steps_left_ == 0) return false;
    if (listed != nullptr && !shard_.may_delete(key)) {
      run_soon(DeletionContext::kRoundDelay);
      return false;
    }
    --steps_left_;
    shard_.before_delete(key);
    shard_.replicas.forget(key);
    if (const Status deletion = shard_.store.remove(key); !deletion) {
      log::error("topic {} segment {}: its files cannot be deleted: {}", PartitionNames::of(partition), key.segment,
                 deletion.error().message());
      return false;
    }
    log::debug("topic {} segment {}: deleted", PartitionNames::of(partition), key.segment);
  }
  return true;
}

/// The command names the disk's incarnation, so that it is refused once the disk was replaced.
void FileDeletion::confirm_deletions() {
  const metadata::NodeInfo* self = shard_.metadata.view()->find_node(self_);
  if (self == nullptr || deleted_.empty()) return;
  std::vector<PartitionId> partitions = std::exchange(deleted_, {});
  metadata::Command command;
  metadata::ConfirmDeletions& confirmation = *command.mutable_confirm_deletions();
  confirmation.set_node_id(self_.value());
  confirmation.set_incarnation(self->incarnation);
  for (const PartitionId partition : partitions) confirmation.add_topic_ids(partition.value());
  shard_.metadata.propose(
      std::move(command),
      guard_.wrap([this, partitions = std::move(partitions)](const Result<metadata::Applied>& applied) {
        for (const PartitionId partition : partitions) confirming_.erase(partition);
        if (metadata::outcome_of(applied)) return;
        note_deletions(*shard_.metadata.view());  // checks for their files again, and confirms again
        if (!partitions_.empty()) run_soon(DeletionContext::kRetryDelay);
      }));
}

}  // namespace walrus::controller
