// A whole cluster in one thread on virtual time, under one seed: nodes, disks, network, and the faults of all three.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "tests/sim/sim_node.h"

namespace walrus::sim {

struct SimClusterOptions {
  std::uint64_t seed = 1;
  std::size_t nodes = 3;
  std::uint32_t shards = 2;
  std::uint32_t replication_factor = 3;
  std::uint64_t segment_entries = 50;
  SyncPolicy fsync = {};
  object_store::SimBucket* bucket = nullptr;
  io::Duration bucket_keep{0};
  io::Duration backup_interval = std::chrono::seconds(1);
  std::uint32_t level = metadata::kKnownLevel;  ///< the highest that a node knows before its upgrade()
  bool frequent_snapshots = false;              ///< of the metadata, so that a node that was away is sent one
  SimCluster* source = nullptr;  ///< the source of the mirrors; this cluster lives in its world, and must end first
  /// Short, so that many runs reach the end of the wait.
  io::Duration restart_wait = std::chrono::seconds(2);
  /// So that WAL files are often released. Each release blocks a shard for one sync. Here that stops the node's loop,
  /// too, which is another thread in walrusd: on a full disk, that many releases would make the machine seem slow.
  bool small_log_files = true;
};

class SimCluster {
 public:
  explicit SimCluster(const SimClusterOptions& options);
  ~SimCluster();

  /// Starts every node and waits until all have a leader, see each other, and vote; false after 30 virtual seconds
  /// without that.
  bool form();

  /// The process is gone; its disk keeps what the model leaves (kill_process keeps the page cache).
  void kill_process(NodeId node);
  void cut_power(NodeId node, io::CrashModel model);
  /// The process is gone, and everything on its disk. The node's next start has a disk with another id.
  void wipe(NodeId node);
  /// The process is gone, and its disk is this earlier image of it.
  void put_back(NodeId node, std::unique_ptr<io::SimDisk> image);
  /// Restarts the node on its disk as it is. If a full disk prevents that, returns an error and the node stays down.
  Status try_restart(NodeId node);
  /// Like try_restart(), for a start that must succeed.
  void restart(NodeId node);
  /// Bit rot: flips bits somewhere in this node's copy of a segment that is sealed and written out, which `choice`
  /// picks. False when it has none.
  bool rot(NodeId node, std::uint64_t choice);
  /// Like rot(), at the last occurrence of these bytes in the node's write-ahead log.
  bool rot_in_log(NodeId node, std::string_view bytes);
  /// A test has damaged the node's files by itself, so a start that finds damage is no failure.
  void expect_damage(NodeId node) { with_bad_files_.insert(node); }
  bool has_bad_files(NodeId node) const { return with_bad_files_.contains(node); }
  /// The node's disk was put back, so the node may lack data that it once had, without knowing.
  bool was_put_back(NodeId node) const { return put_back_.contains(node); }
  /// Sets the fsync policy of each node from its next start on.
  void set_fsync(SyncPolicy policy) { options_.fsync = policy; }
  void set_source(SimCluster& source) { options_.source = &source; }
  void set_restart_wait(io::Duration limit) { options_.restart_wait = limit; }
  /// From its next start on the node is of a later version.
  void upgrade(NodeId node) { newer_.insert(node); }
  /// Somebody sets the node's system clock, which outlives its process.
  void set_clock_ahead(NodeId node, io::Duration by);
  /// A node that was removed from the cluster: its process has ended, and nobody starts it again.
  void forget(NodeId node);
  /// The process stands still while time goes on for all others.
  void pause(NodeId node) {
    if (is_up(node)) nodes_.at(node)->loop().pause();
  }
  void resume(NodeId node) {
    if (is_up(node)) nodes_.at(node)->loop().resume();
  }
  bool is_up(NodeId node) const { return nodes_.contains(node) && !nodes_.at(node)->has_exited(); }
  bool takes_clients(NodeId node) const { return is_up(node) && nodes_.at(node)->takes_clients(); }
  /// The id of the disk that the node has, or had when it was last up. It changes with wipe().
  Uuid disk_id(NodeId node) const;

  SimNode* node(NodeId id);
  /// The node that runs on this loop and is up; null for the environment's loop.
  SimNode* node_on(const io::SimLoop& loop) const;
  std::vector<NodeId> ids() const;
  /// The nodes that accept clients.
  std::vector<NodeId> up() const;
  /// Visits the nodes of up(), in the same order.
  void for_each_up(const auto& visit) const {
    for (const auto& [id, node] : nodes_) {
      if (!node->has_exited() && node->takes_clients()) visit(*node);
    }
  }
  /// The newest view that a node has.
  metadata::ViewPtr newest_view() const;
  std::optional<NodeId> raft_leader() const;
  /// True if no segment has its only replica on this node.
  bool can_spare(NodeId node) const;
  /// A sealed segment with fewer holders than its topic wants and the running nodes allow, in words; empty if none.
  std::string missing_copy() const;
  /// A copy that goes on beyond the end of its segment, or ends before it, in words; empty when there is none.
  std::string uncut_copy() const;
  /// Every topic's last segment, its state and its replicas, in words. It shows what blocks writers.
  std::string open_segments() const;
  /// A surplus copy of a sealed segment on a node that is up, in words; empty when there is none.
  std::string surplus_copy() const;

  io::SimWorld& world() { return world_; }
  io::SimNetwork& network() { return network_; }
  object_store::SimBucket* bucket() const { return options_.bucket; }  ///< may be null
  io::SimDisk& disk(NodeId id) { return *disks_.at(id); }

 private:
  SimNodeOptions options_for(NodeId id) const;
  std::string replica_in_words(const metadata::View& view, const metadata::PartitionInfo& topic, NodeId id) const;
  void stop(NodeId id);
  std::vector<storage::SegmentKey> sealed_copies(NodeId id) const;

  SimClusterOptions options_;
  std::deque<SystemClock> clocks_;  // one for each start of a node
  std::unique_ptr<io::SimWorld> own_world_;
  io::SimWorld& world_;
  io::SimNetwork network_;
  std::map<NodeId, std::unique_ptr<io::SimDisk>> disks_;
  std::vector<std::unique_ptr<io::SimDisk>> removed_;
  std::map<NodeId, std::uint64_t> wipes_;  // how often each node was wiped
  std::set<NodeId> rotten_;
  std::set<NodeId> with_bad_files_;
  std::set<NodeId> put_back_;
  std::set<NodeId> newer_;
  std::map<NodeId, io::Duration> clocks_ahead_;
  std::map<NodeId, std::unique_ptr<SimNode>> nodes_;
};

}  // namespace walrus::sim
