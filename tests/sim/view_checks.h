// Checks the views of the metadata that the nodes of a simulated cluster get: all nodes have the same state at a
// version (I12), the segments of a partition form a chain (I6, I7), a seal never changes (I2) and has its holders (I1),
// and a cursor never moves back (I11).
//
// Views share what has not changed, so only the partitions and segments that differ from a node's last view are read.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/history.h"
#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

class ViewChecks {
 public:
  /// `broken` gets a sentence that begins with the invariant's name.
  ViewChecks(SimCluster& cluster, History& history, std::function<void(std::string)> broken)
      : cluster_(cluster), history_(history), broken_(std::move(broken)) {}

  /// See the functions of the same names in Invariants.
  void expect_restored(const std::string& topic) { restored_.insert(topic); }
  void expect_health(std::optional<std::uint64_t> full_at) { full_at_ = full_at; }

  /// This replica was seen damaged, or has said so.
  void note_damaged(NodeId node, storage::SegmentKey segment) { damaged_.emplace(node, segment); }

  /// False if the node had this view at the last call.
  bool check(NodeId node, const metadata::ViewPtr& view);

  /// The newest view of any node.
  const metadata::ViewPtr& newest() const { return newest_; }
  /// The partitions of the newest view, without restored ones.
  const std::vector<metadata::PartitionPtr>& partitions() const { return partitions_; }
  /// Rises whenever partitions() may have changed.
  std::uint64_t partitions_version() const { return partitions_version_; }
  /// The replicas that a segment had while it was open; null if it was never seen open.
  const std::vector<NodeId>* replicas_when_open(storage::SegmentKey segment) const;

 private:
  struct Sealed {
    Offset end;
    std::uint64_t hash = 0;
    friend bool operator==(const Sealed&, const Sealed&) = default;
  };
  struct Partition {
    metadata::PartitionPtr info;
    std::uint64_t digest = 0;
    bool restored = false;
    std::map<metadata::Version, Offset>* cursors = nullptr;  // in cursors_
  };
  struct NodeView {
    metadata::ViewPtr view;
    std::vector<Partition> partitions;
  };

  std::vector<Partition> list_partitions(const metadata::View& view, const std::vector<Partition>& before);
  static std::uint64_t digest_of(const NodeView& state);
  void check_changes(const metadata::View* before, const NodeView& now);
  void check_chain(const metadata::PartitionInfo& partition);
  void check_sealed(const metadata::View& view, const metadata::PartitionInfo& partition,
                    const metadata::SegmentInfo& segment);
  void check_holders(const metadata::View& view, const metadata::PartitionInfo& partition,
                     const metadata::SegmentInfo& segment);
  void check_cursor(const metadata::View& view, const Partition& partition);
  void adopt_as_newest(const NodeView& state);

  SimCluster& cluster_;
  History& history_;
  std::function<void(std::string)> broken_;
  std::set<std::string> restored_;
  std::set<std::pair<NodeId, storage::SegmentKey>> damaged_;
  std::optional<std::uint64_t> full_at_;
  std::map<NodeId, NodeView> nodes_;  // each node's last view
  std::map<storage::SegmentKey, Sealed> sealed_;
  std::map<metadata::Version, std::uint64_t> digests_;
  std::map<PartitionId, std::map<metadata::Version, Offset>> cursors_;
  std::map<storage::SegmentKey, std::vector<NodeId>> replicas_when_open_;
  metadata::ViewPtr newest_ = metadata::View::empty();
  std::vector<metadata::PartitionPtr> partitions_;
  std::uint64_t partitions_version_ = 1;
};

}  // namespace walrus::sim
