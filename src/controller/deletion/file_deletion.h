// Deletes the files of this shard's partitions that are no longer needed according to the metadata: segments before a
// partition's start, those that compaction has replaced or given up, evicted ones, partitions that were deleted, and
// surplus replicas (surplus_replicas.h). Files that the metadata does not mention stay.
//
// Happy path: a view shows that a partition starts later than before, or lists it as deleted. A moment later, when
// leaders and readers have closed them, the files are deleted, a few segments at a time. This node then confirms that
// it has nothing left of a deleted partition, so that the cluster no longer waits for it. Deletions that a crash
// interrupts are found in the first views after the start.
//
// Failure: a file that cannot be deleted is logged and retried in each round. Loop thread only.
#pragma once

#include <set>
#include <vector>

#include "controller/deletion/surplus_replicas.h"
#include "controller/round_robin_partitions.h"

namespace walrus::controller {

class FileDeletion {
 public:
  FileDeletion(DeletionContext shard, NodeId self) : shard_(std::move(shard)), self_(self), surplus_(shard_, self) {}
  ~FileDeletion() { stop(); }
  FileDeletion(const FileDeletion&) = delete;
  FileDeletion& operator=(const FileDeletion&) = delete;

  void start();
  void stop();
  /// The disk may have a replica of this partition that the metadata does not list.
  void check(PartitionId partition);

 private:
  void follow(const metadata::View* before, const metadata::View& now);
  void note_trims(const metadata::View* before, const metadata::View& now);
  void note_deletions(const metadata::View& now);
  /// Whether this node has yet to confirm that it has nothing left of the partition.
  bool must_confirm(const metadata::DeletedPartition& partition, PartitionId id) const;
  void run_soon(io::Duration delay);
  void run();
  /// True when the partition has no more files here that must be deleted.
  bool delete_unneeded(const metadata::View& view, PartitionId partition);
  /// True when all segments that the partition has dropped are deleted here. `listed` is null if the whole partition
  /// was deleted.
  bool delete_dropped(PartitionId partition, const metadata::PartitionInfo* listed);
  void confirm_deletions();

  DeletionContext shard_;
  const NodeId self_;
  SurplusReplicas surplus_;
  RoundRobinPartitions partitions_;   // with files to delete
  std::vector<PartitionId> deleted_;  // partitions with no files left here; the confirmation is not proposed yet
  std::set<PartitionId> confirming_;  // partitions with no files left here, until their confirmation completes
  std::size_t steps_left_ = 0;        // in this round
  io::Timer timer_;
  metadata::MetadataClient::Subscription subscription_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::controller
