// Looks at the node of a simulated cluster that has just done something, after each of its steps, and remembers what
// must never change (docs/internals/invariants.md): what it leads, what its copies contain, what it knows of the
// cluster. What the disks have in the end is read and compared then (topic_clients.h).
//
// A step changes few of a node's replicas and leaders. Each is compared with what it was when it was last checked, and
// is checked again only if it, or what the check knows of it, has changed.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "storage/segment/local_segment.h"
#include "tests/sim/history.h"
#include "tests/sim/promises.h"
#include "tests/sim/topic_clients.h"
#include "tests/sim/view_checks.h"

namespace walrus::sim {

class Invariants {
 public:
  explicit Invariants(SimCluster& cluster)
      : cluster_(cluster),
        promises_(
            cluster, [this](std::string what) { found(std::move(what)); },
            [this](NodeId node, storage::SegmentKey segment) { views_.note_damaged(node, segment); }),
        history_([this](std::string what) { found(std::move(what)); }),
        views_(cluster, history_, [this](std::string what) { found(std::move(what)); }) {}

  /// The cluster is destroyed later, and its nodes may still send messages then.
  ~Invariants() {
    cluster_.world().set_observer({});
    cluster_.network().set_observer({});
  }
  Invariants(const Invariants&) = delete;
  Invariants& operator=(const Invariants&) = delete;

  /// Checks the invariants after every step of a node from now on. No record may occur twice in the workload's topics.
  void watch(const TopicClients& workload);
  void watch();
  /// `check` gets a leader after each step that changed its segment, watermarks or whether it serves committed readers.
  void also_check(std::function<void(const leader::PartitionLeader&)> check) { also_check_ = std::move(check); }
  /// What clients of the workload hear.
  ClientEvents events();
  /// Disks are lost on purpose, with the only copies of records.
  void expect_losses() { history_.expect_losses(); }
  /// A topic of this name may come from the bucket, with records that nobody was seen to write to it.
  void expect_restored(const std::string& topic) { views_.expect_restored(topic); }
  /// While `full_at` is set, nothing fails, comes or goes, and no topic has retention. So a segment may be sealed only
  /// when it has at least `full_at` records, so that the next batch does not fit (R1).
  void expect_health(std::optional<std::uint64_t> full_at) { views_.expect_health(full_at); }
  /// To be told of every message between nodes.
  void on_sent(const io::SimSent& sent) { promises_.on_sent(sent); }
  /// The first violation, by name; empty when there was none.
  const std::string& violation() const { return violation_; }
  /// The newest of all views that any node has had, whether it still runs or not.
  metadata::ViewPtr newest_view() const {
    const metadata::ViewPtr of_running_nodes = cluster_.newest_view();
    return views_.newest()->version() > of_running_nodes->version() ? views_.newest() : of_running_nodes;
  }
  std::uint64_t looks() const { return looks_; }

 private:
  struct Seen {
    Offset durable;
    History::Place head;
    History::Place proof;  // the durable part of `head`
    Epoch promised;
    std::uint64_t fences = 0;  // Promises::fences_answered() when the promise was last checked
  };
  struct Disk {
    NodeId node;
    std::uint64_t high = 0;  // with `low`, the disk's id
    std::uint64_t low = 0;
    friend auto operator<=>(const Disk&, const Disk&) = default;
  };
  /// All that the checks read of a replica.
  struct ReplicaState {
    Offset end;
    Offset durable_end;
    std::uint64_t hash = 0;
    Epoch promised;
    bool sound = false;
    std::uint64_t fences = 0;
    friend bool operator==(const ReplicaState&, const ReplicaState&) = default;
  };
  struct WatchedReplica {
    const metadata::SegmentInfo* segment = nullptr;
    std::weak_ptr<storage::LocalSegment> owner = {};  // expires with `replica`
    storage::LocalSegment* replica = nullptr;
    std::optional<ReplicaState> checked = {};
  };
  struct WatchedPartition {
    metadata::PartitionPtr info;
    storage::ShardStore* store = nullptr;
    std::vector<WatchedReplica> replicas;  // of its last segments
  };
  /// All that the checks read of a leader of an open segment.
  struct LeaderState {
    storage::SegmentKey segment;
    Epoch epoch;
    Offset high_watermark;
    Offset last_stable;
    bool serves_committed = false;
    friend bool operator==(const LeaderState&, const LeaderState&) = default;
  };
  struct WatchedNode {
    const io::SimLoop* process = nullptr;  // another one after each restart
    Disk disk = {};
    std::uint64_t partitions_version = 0;
    std::vector<WatchedPartition> partitions = {};
    std::vector<std::optional<LeaderState>> checked_leaders = {};  // in the order of for_each_leader()
  };

  void check_after(const io::SimLoop& loop);
  void check_node(const SimNode& node);
  void follow_partitions(const SimNode& node, WatchedNode& watched);
  void check_leaders(const SimNode& node, WatchedNode& watched);
  bool check_leader(const Disk& disk, const leader::PartitionLeader& leader);
  void check_commit(const Disk& disk, const metadata::PartitionInfo& topic, storage::SegmentKey key,
                    Offset high_watermark);
  std::size_t holders(storage::SegmentKey segment, History::Place place) const;
  void check_raft_log(const Disk& disk, const SimNode& node);
  void check_version(const Disk& disk, metadata::Version version);
  void check_if_changed(const Disk& disk, const WatchedPartition& partition, WatchedReplica& watched);
  void check_segment(const Disk& disk, const metadata::PartitionInfo& topic, const metadata::SegmentInfo& segment,
                     storage::Segment& replica);
  void check_cleaned(const Disk& disk, const metadata::PartitionInfo& topic, const metadata::SegmentInfo& segment,
                     const storage::Segment& replica);
  void check_replica(const Disk& disk, const metadata::PartitionInfo& topic, const metadata::SegmentInfo& segment,
                     storage::Segment& replica);
  void check_content(const Disk& disk, const metadata::PartitionInfo& topic, const metadata::SegmentInfo& segment,
                     storage::Segment& replica, Seen& seen);
  void found(std::string what);

  SimCluster& cluster_;
  std::function<void(const leader::PartitionLeader&)> also_check_;
  std::string violation_;
  std::uint64_t looks_ = 0;
  std::map<storage::SegmentKey, std::map<Disk, Seen>> seen_;  // of the replicas of each segment
  std::map<std::pair<NodeId, storage::SegmentKey>, Offset> commits_;
  Promises promises_;
  History history_;
  ViewChecks views_;
  std::map<Disk, metadata::Version> versions_;  // the version of each disk's last view
  std::set<Disk> rejoining_;                    // nodes that reported damaged Raft files, and have had no view since
  std::map<NodeId, WatchedNode> nodes_;
};

}  // namespace walrus::sim
