// Looks at the node of a simulated cluster that has just done something, after each of its steps, and remembers what
// must never change (docs/internals/invariants.md): what it leads, what its copies contain, what it knows of the
// cluster. What the disks have in the end is read and compared then (topic_clients.h).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "tests/sim/history.h"
#include "tests/sim/promises.h"
#include "tests/sim/topic_clients.h"

namespace walrus::sim {

class Invariants {
 public:
  explicit Invariants(SimCluster& cluster)
      : cluster_(cluster),
        promises_(cluster, [this](std::string what) { found(std::move(what)); }),
        history_([this](std::string what) { found(std::move(what)); }) {}

  /// The cluster ends later, and its nodes may still send something when they do.
  ~Invariants() {
    cluster_.world().set_observer({});
    cluster_.network().set_observer({});
  }
  Invariants(const Invariants&) = delete;
  Invariants& operator=(const Invariants&) = delete;

  /// From now on, after every step of a node. The topics of `workload` have each record once.
  void watch(const TopicClients& workload);
  void watch();
  /// Gets each leader after each step of its node.
  void also_check(std::function<void(const leader::PartitionLeader&)> check) { also_check_ = std::move(check); }
  /// What clients of the workload hear.
  ClientEvents events();
  /// Disks are lost on purpose, with the only copies of records.
  void expect_losses() { history_.expect_losses(); }
  /// A topic of this name may come from the bucket, with records that nobody was seen to write to it.
  void expect_restored(const std::string& topic) { restored_.insert(topic); }
  /// From now on, or no longer: nothing fails, comes or goes, and no topic has retention. So a segment is sealed only
  /// when it has so many records that the next batch does not fit (R1).
  void expect_health(std::optional<std::uint64_t> full_at) { full_at_ = full_at; }
  /// To be told of every message between nodes.
  void on_sent(const io::SimSent& sent) { promises_.on_sent(sent); }
  /// The first violation, by name; empty when there was none.
  const std::string& violation() const { return violation_; }
  std::uint64_t looks() const { return looks_; }

 private:
  struct Sealed {
    Offset end;
    std::uint64_t hash = 0;
    friend bool operator==(const Sealed&, const Sealed&) = default;
  };
  struct Seen {
    Offset durable;
    History::Place head;
    History::Place proof;  // what of that was durable
    Epoch promised;
    std::uint64_t heard = 0;  // pledges, when the promise was held against them
  };
  struct Disk {
    NodeId node;
    std::uint64_t high = 0;  // of its id
    std::uint64_t low = 0;
    friend auto operator<=>(const Disk&, const Disk&) = default;
  };

  void check_after(const io::SimLoop& loop);
  void check_node(const SimNode& node);
  void check_leader(const Disk& disk, const leader::PartitionLeader& leader);
  std::size_t holders(storage::SegmentKey segment, History::Place place) const;
  bool note_view(NodeId node, const metadata::ViewPtr& view);
  void check_version(const Disk& disk, metadata::Version version);
  void check_view(const metadata::View& view);
  void check_topic(const metadata::View& view, const metadata::PartitionInfo& topic);
  void check_sealed(const metadata::View& view, const metadata::PartitionInfo& topic,
                    const metadata::SegmentInfo& segment);
  void check_cleaned(const Disk& disk, const metadata::PartitionInfo& topic, const metadata::SegmentInfo& segment,
                     const storage::Segment& replica);
  void check_cursor(const metadata::View& view, const metadata::PartitionInfo& topic);
  void check_replicas(const SimNode& node, const Disk& disk, const metadata::PartitionInfo& topic, std::size_t recent);
  void check_replica(const Disk& disk, const metadata::PartitionInfo& topic, const metadata::SegmentInfo& segment,
                     storage::Segment& replica);
  void check_content(const Disk& disk, const metadata::PartitionInfo& topic, const metadata::SegmentInfo& segment,
                     storage::Segment& replica, Seen& seen);
  void found(std::string what);

  SimCluster& cluster_;
  std::function<void(const leader::PartitionLeader&)> also_check_;
  std::string violation_;
  std::uint64_t looks_ = 0;
  std::set<std::string> restored_;
  std::optional<std::uint64_t> full_at_;
  std::map<storage::SegmentKey, Sealed> sealed_;
  std::map<metadata::Version, std::uint64_t> digests_;                  // of the cluster state, by version
  std::map<PartitionId, std::map<metadata::Version, Offset>> cursors_;  // by topic
  std::map<storage::SegmentKey, std::vector<NodeId>> replicas_;         // of segments that were seen open
  std::map<storage::SegmentKey, std::map<Disk, Seen>> seen_;            // of their copies
  std::map<std::pair<NodeId, storage::SegmentKey>, Offset> commits_;
  Promises promises_;
  History history_;
  std::map<NodeId, metadata::ViewPtr> views_;   // that each node had when it was looked at last
  std::map<Disk, metadata::Version> versions_;  // the highest of its views
  metadata::ViewPtr newest_ = metadata::View::empty();
  std::vector<metadata::PartitionPtr> topics_;  // of that
};

}  // namespace walrus::sim
