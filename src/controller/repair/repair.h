// Makes the missing replicas of sealed segments, for the partitions of one shard (docs/internals/paths/repair.md).
//
// No node orders a copy. Every node goes through the metadata, and the same pure function (repair_plan.h) gives each
// the same ordered list of candidates for a segment with too few holders. The first candidate copies the segment from a
// holder, checks it, and proposes AddHolder. So a lost message or Raft leader delays no repair, and each node limits
// its own work to a few copies at a time. It leaves space for writers (repair_space.h).
//
// A node that holds less than its share (held_bytes.h) also copies replicas that are not missing, one at a time and
// slowly.
//
// Failure: a copy that failed is retried after limits::kRepairRetryDelay. If the first candidate does not succeed (its
// disk is full), the next one begins limits::kRepairTurn later; the controller drops a surplus holder. A segment
// without a holder that is up waits; this node only checks, once, whether it has a whole replica itself. One without
// any holder is copied from the bucket, unless it is evicted.
//
// Loop thread of the shard.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "controller/departed_nodes.h"
#include "controller/repair/held_bytes.h"
#include "controller/repair/repair_counters.h"
#include "controller/repair/repair_plan.h"
#include "controller/repair/repair_space.h"
#include "controller/repair/segment_walk.h"
#include "io/callback_guard.h"
#include "io/flow.h"
#include "metadata/metadata_client.h"
#include "replication/segment_copier.h"

namespace walrus::controller {

struct RepairOptions {
  NodeId self;
  io::Duration grace{};                  ///< after a node was down for this long, its replicas are made on other nodes
  std::size_t max_waiting = 10'000;      ///< segments for which this node waits as a later candidate
  std::function<DiskSpaceLeft()> space;  ///< of this node's disk; empty: unlimited
};

class Repair {
 public:
  struct Shard {
    io::Loop& loop;
    io::Transport& transport;
    metadata::MetadataClient& metadata;
    storage::ShardStore& store;
    replication::ReplicaTable& replicas;
    std::function<bool(std::string_view partition)> owns;  ///< which partitions are this shard's
    std::function<void(PartitionId)> on_leftover =
        {};  ///< this disk may have an unfinished or unlisted replica of the partition
    /// Reads a segment that only the bucket has intact. Empty if this node has no bucket.
    std::function<void(const metadata::PartitionInfo&, const metadata::SegmentInfo&, Offset from, storage::BatchesDone)>
        read_bucket = {};
  };
  /// Everything passed in outlives the object.
  Repair(Shard shard, RepairOptions options, RepairCounters& counters);
  ~Repair() { stop(); }
  Repair(const Repair&) = delete;
  Repair& operator=(const Repair&) = delete;

  void start() { tick(); }
  void stop();

  /// The segment is about to be deleted: ends a copy that is in flight.
  void stop_copying(storage::SegmentKey key);
  /// The replica here was damaged and went to the quarantine: the next one made here counts as healed.
  void note_damaged(storage::SegmentKey key) { damaged_.insert(key); }
  /// Call when this node is a holder and no replica is intact. True if the bucket has the segment, and a copy from
  /// there is in flight, or was not begun only because too many other copies are.
  bool replace_from_bucket(storage::SegmentKey key);

 private:
  void tick();
  bool visit(const metadata::View& view, const metadata::PartitionPtr& partition, const metadata::SegmentInfo& segment);
  bool comes_from_bucket(const metadata::View& view, const metadata::SegmentInfo& segment) const;
  bool is_next(const RepairPlan& plan, storage::SegmentKey key);
  bool reserve_space(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment);
  io::Flow<> rebalance(metadata::ViewPtr view);
  void move_replica_here(const metadata::View& view, const HeldBytes& held);
  void forget_removed(const metadata::View& view);
  void copy(const metadata::View& view, const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
            std::vector<NodeId> sources);
  void on_copied(storage::SegmentKey key, const Status& status);
  void list_as_holder(storage::SegmentKey key, metadata::Version seen);
  void list_later(storage::SegmentKey key);
  void end_copy(storage::SegmentKey key, const Status& status);
  void note_source(storage::SegmentKey key, bool all_damaged);

  Shard shard_;
  const RepairOptions options_;
  RepairCounters& counters_;
  RepairSpace space_{options_.space, counters_};
  DepartedNodes departed_;
  SegmentWalk walk_;
  std::map<storage::SegmentKey, std::shared_ptr<replication::SegmentCopier>> running_;
  std::map<storage::SegmentKey, io::Timer> unsure_;  // copies in running_ whose AddHolder has an unknown outcome
  std::map<storage::SegmentKey, io::TimePoint> not_before_;     // after a failure
  std::map<storage::SegmentKey, io::TimePoint> missing_since_;  // where this node is a later candidate
  std::set<storage::SegmentKey> checked_;  // segments with no holder up, whose replica here was checked
  std::set<storage::SegmentKey> damaged_;
  std::set<storage::SegmentKey> without_source_;  // see RepairCounters
  io::TimePoint next_forgetting_{};
  io::TimePoint next_rebalance_{};
  io::TimePoint hurry_until_{};
  io::Timer timer_;
  io::RunningFlow rebalance_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::controller
