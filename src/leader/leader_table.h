// The leaders of this shard's partitions whose open segment this node leads. A leader is opened when it is first
// needed, and retired when the view shows that another segment is open. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <unordered_map>
#include <vector>

#include "leader/partition_leader.h"
#include "leader/restarting_nodes.h"

namespace walrus::leader {

class LeaderTable {
 public:
  explicit LeaderTable(LeaderContext context) : context_(context) {}
  const replication::FollowerWindows& follower_windows() const { return *context_.follower_windows; }
  ~LeaderTable();
  LeaderTable(const LeaderTable&) = delete;
  LeaderTable& operator=(const LeaderTable&) = delete;

  /// The leader of the partition's last segment. kNotLeader if the view names another node, or the segment is being
  /// sealed. kUnavailable if this node's replica has failed and another one takes over. A storage error if it has
  /// failed and is the only replica.
  Result<PartitionLeader*> find(const metadata::PartitionInfo& partition);

  /// As the find() above, for a request from another node, which names the segment by its epoch. kNotLeader if the last
  /// segment has another epoch.
  Result<PartitionLeader*> find(PartitionId partition, Epoch epoch);

  /// Opens the leader of the partition's last segment if no request has done so and the segment needs a leader: the
  /// segment could be placed better, or has records from before this start that retention must delete, or that a
  /// follower may lack. True if that was costly; the caller then leaves more partitions for later. REQUIRES: the view
  /// names this node.
  bool wake(const metadata::View& view, const metadata::PartitionInfo& partition);

  /// The node is about to stop: from now on find() returns kNotLeader, so that other nodes delay their requests until
  /// another node leads the partition.
  void give_up() {
    ended_ = true;
    context_.outcomes->stop();
  }

  /// The first version of the metadata that has reached this process. The segments in that version may have been led by
  /// an earlier process of this node.
  void begin_at(metadata::Version version) { begun_at_ = version; }

  /// Retires every leader whose segment is no longer the last one of its partition.
  void follow();

  /// Continues a round of PartitionLeader::check() over all leaders, and returns true at its end. Busy leaders come
  /// first, and few idle ones roll at a time, so that no client waits behind them.
  bool check(io::Duration regrow_delay);
  /// Whether another background roll or seal, which no client waits for, may begin. Their number in flight is limited.
  bool may_begin_roll();
  /// The next check() begins a new round.
  void restart_checks() { unchecked_.clear(); }
  /// PartitionLeader::move_elsewhere(), unless too many rolls are in flight.
  void move_elsewhere(const metadata::PartitionInfo& partition, const std::vector<NodeId>& avoid);

  /// This node's replica of the segment was fenced with `epoch`: a leader with a lower epoch ends.
  void fence(storage::SegmentKey key, Epoch epoch);

  bool is_open(PartitionId partition) const { return leaders_.contains(partition); }
  void for_each(const std::function<void(PartitionLeader&)>& visit) const;
  /// Visits some of the leaders, from `cursor` on, which begins at 0. Returns the next cursor, or 0 after the last
  /// leader. If leaders are opened between two calls, others may be missed or visited twice.
  std::size_t for_some(std::size_t cursor, const std::function<void(PartitionLeader&)>& visit) const;
  /// Whether every replica of the partition's last segment, except perhaps that on `node`, is known to have all its
  /// records. REQUIRES: `partition`, which may be from an earlier view, names this node as the leader.
  bool is_on_all_but(const metadata::PartitionInfo& partition, NodeId node) const;
  /// Every append to these partitions is committed, or has failed.
  bool drained() const;

 private:
  void follow(PartitionId id, const metadata::PartitionInfo* partition);

  LeaderContext context_;
  RestartingNodes restarting_{context_.options.restart_grace};
  metadata::ViewPtr followed_ = metadata::View::empty();
  std::vector<PartitionId> unchecked_;                    // idle leaders that this round has yet to check
  std::unordered_map<PartitionId, io::TimePoint> rolls_;  // rolls in flight, and until when each counts
  bool ended_ = false;
  bool following_ = false;
  metadata::Version begun_at_ = 0;
  std::unordered_map<PartitionId, std::shared_ptr<PartitionLeader>> leaders_;
};

}  // namespace walrus::leader
