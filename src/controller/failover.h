// Makes the segments of one shard follow the metadata: finds the end of segments that have lost their leader, when this
// node is named their recoverer, and cuts this node's replicas of sealed segments at their end.
//
// Happy path: the view names this node as the recoverer of a segment. One flow for the partition, take_over(), finds
// the end with a SegmentRecovery and proposes CompleteSealAndOpen. The view then shows the next segment, and the
// brokers go on there.
//
// Failure: an attempt that fails, or a proposal with an unknown outcome, is repeated as long as the view names this
// node. When the view names another recoverer, or the partition is deleted, the flow ends. A recoverer hands the
// segment over to another node if its own replica is damaged or accepts no records (its disk is full), or if it does
// not reach enough other replicas.
//
// Loop thread of the shard.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "base/problems.h"
#include "controller/restart_wait.h"
#include "io/callback_guard.h"
#include "io/flow.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"
#include "replication/replica_table.h"
#include "replication/segment_recovery.h"

namespace walrus::controller {

class Failover {
 public:
  /// `owns` tells which partitions are this shard's. `weaker_fsync`: the node's fsync policy is weaker than `always`,
  /// or was before this start. Everything passed in outlives the object.
  Failover(io::Loop& loop, io::Transport& transport, metadata::MetadataClient& metadata,
           replication::ReplicaTable& replicas, NodeId self, std::function<bool(std::string_view partition)> owns,
           bool weaker_fsync = false, io::Duration restart_wait = {});
  ~Failover();

  /// `found` gets the sealed segments that the metadata lists this node for, and whose replica here lacks records.
  void on_incomplete(std::function<void(storage::SegmentKey)> found) { on_incomplete_ = std::move(found); }
  RestartWait& restart_wait() { return restart_wait_; }
  void start();
  void stop();
  /// Reports the segments whose end is still not found after kProblemAfter. Only a segment's first replica that is up
  /// reports it.
  void report(Problems& problems) const;

 private:
  /// This node's turn as the recoverer of a segment. It stays until the view names another recoverer or shows the
  /// segment sealed, even when its flow has ended before.
  struct Turn {
    Epoch seal_epoch;
    io::RunningFlow flow;
  };

  void follow(const metadata::View* before, const metadata::View& now);
  void drop_deleted_partitions(const metadata::View& now);
  void restart_attempts(const metadata::View& before, const metadata::View& now);
  void follow_partition(const metadata::PartitionInfo* before, const metadata::PartitionInfo& partition);
  void cut_sealed_replicas(const metadata::PartitionInfo* before, const metadata::PartitionInfo& partition);
  void cut_at_end(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment);

  io::Flow<> take_over(PartitionId id);
  replication::RecoveryOptions recovery_options(const metadata::PartitionInfo& partition) const;
  io::Flow<Status> seal_and_open_next(metadata::PartitionPtr partition, replication::RecoveredEnd found);
  void hand_over(const metadata::PartitionInfo& partition);

  io::Loop& loop_;
  io::Transport& transport_;
  metadata::MetadataClient& metadata_;
  replication::ReplicaTable& replicas_;
  const NodeId self_;
  std::function<bool(std::string_view)> owns_;
  const bool weaker_fsync_;
  RestartWait restart_wait_;
  std::map<PartitionId, Turn> turns_;           // partitions whose last segment this node must seal
  std::map<PartitionId, unsigned> hand_overs_;  // how often this node has handed over the last segment
  std::map<PartitionId, io::TimePoint> sealing_since_;
  std::set<PartitionId> with_damage_;  // an attempt of this node has met a damaged replica of the last segment
  metadata::MetadataClient::Subscription subscription_;
  std::function<void(storage::SegmentKey)> on_incomplete_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::controller
