// Deletes replicas of sealed segments on this node's disk that the partition does not need: other nodes have made new
// ones while this node was down, the replica lagged when the segment was sealed, or the topic wants fewer replicas now.
//
// Happy path: a view no longer lists this node as a holder of a segment, or copying it was abandoned. If files of the
// segment are on this disk, and a holder proves intact (repair/surplus_check.h), DiscardCopy is proposed; it takes
// effect only while as many holders are up as the topic wants (metadata/state/partitions/holder_table.cc). Once a view
// lists the discard, the files are deleted while a holder is up, and ConfirmDiscard is proposed. Deletions that a crash
// interrupts are found in the first views after the start.
//
// Failure: a discard that is refused, or a file that cannot be deleted, is retried in the next round, for as long as it
// takes. Only replicas that a discard names are deleted; it is not enough that the metadata does not list a replica.
// Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string_view>

#include "controller/repair/surplus_check.h"
#include "controller/round_robin_partitions.h"
#include "io/callback_guard.h"
#include "io/loop.h"
#include "metadata/metadata_client.h"
#include "replication/replica_table.h"
#include "storage/shard_store.h"

namespace walrus::controller {

/// The shard whose files are deleted, and the rate of deletion. Everything in it outlives its users.
struct DeletionContext {
  io::Loop& loop;
  metadata::MetadataClient& metadata;
  storage::ShardStore& store;
  replication::ReplicaTable& replicas;
  std::function<bool(std::string_view partition)> owns;
  std::function<void(storage::SegmentKey)> before_delete;  ///< ends other work on the segment
  std::function<io::Flow<Surplus>(storage::SegmentKey)> check_surplus;
  /// False while the producers of a dropped segment are being saved.
  std::function<bool(storage::SegmentKey)> may_delete = [](storage::SegmentKey) { return true; };

  /// The delay after a change of the metadata, in which leaders and readers close the files.
  static constexpr auto kCloseDelay = std::chrono::milliseconds(100);
  /// A step lists a directory or deletes a segment.
  static constexpr std::size_t kStepsPerRound = 16;
  static constexpr auto kRoundDelay = std::chrono::milliseconds(10);
  static constexpr auto kRetryDelay = std::chrono::seconds(5);
};

class SurplusReplicas {
 public:
  SurplusReplicas(DeletionContext shard, NodeId self) : shard_(std::move(shard)), self_(self) {}
  ~SurplusReplicas() { stop(); }
  SurplusReplicas(const SurplusReplicas&) = delete;
  SurplusReplicas& operator=(const SurplusReplicas&) = delete;

  void start();
  void stop();
  /// The disk may have a replica of this partition that the metadata does not list, such as an unfinished one.
  void check(PartitionId partition);

 private:
  void follow(const metadata::View* before, const metadata::View& now);
  bool may_have_surplus(const metadata::PartitionInfo* before, const metadata::PartitionInfo& now) const;
  void run_within(io::Duration delay);
  void run();
  bool delete_surplus(const metadata::View& view, PartitionId id);
  bool may_begin_check(storage::SegmentKey key, const metadata::SegmentInfo& segment) const;
  io::Flow<> check_and_discard(metadata::PartitionPtr partition, storage::SegmentKey key);
  bool delete_replica(const metadata::PartitionInfo& partition, storage::SegmentKey key);
  void propose(metadata::Command command, storage::SegmentKey key);

  DeletionContext shard_;
  const NodeId self_;
  RoundRobinPartitions partitions_;          // to be checked
  std::set<storage::SegmentKey> proposing_;  // a discard or its confirmation is in flight
  std::map<storage::SegmentKey, io::RunningFlow> checks_;
  std::map<storage::SegmentKey, io::TimePoint> not_before_;  // after a check that has found no intact holder
  std::size_t steps_left_ = 0;                               // in this round
  io::Timer timer_;
  io::TimePoint due_{};  // when the timer fires
  metadata::MetadataClient::Subscription subscription_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::controller
