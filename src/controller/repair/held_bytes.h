// How many bytes of sealed segments each node stores, and which replicas should move so that they take about the same
// share of each disk. Pure.
//
// A replica moves in two steps: an emptier node makes an extra one, and the controller drops the fullest holder. Only
// holders in the racks with the most replicas count for that, so a move never leaves a segment in fewer racks. Nodes
// are compared in pairs and not with an average, so the nodes of one rack become even whatever the other racks hold.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "metadata/state/nodes/racks.h"
#include "metadata/state/view.h"

namespace walrus::controller {

class HeldBytes {
 public:
  /// Only nodes that are up and not draining count. `view` outlives the object.
  explicit HeldBytes(const metadata::View& view);
  /// With every partition added.
  static HeldBytes of_all(const metadata::View& view);
  void add(const metadata::PartitionInfo& partition);

  /// Some other node is clearly fuller, and holds segments that this one does not.
  bool lacks_share(NodeId node) const;
  /// The segment's fullest holder is clearly fuller than `node`, and would still be as full after the move.
  bool should_move(const metadata::SegmentInfo& segment, NodeId node) const;
  /// Returns the segment's fullest holder (the last among equals), and subtracts the segment from that node's bytes.
  std::optional<NodeId> relieve_fullest(const metadata::SegmentInfo& segment);

 private:
  struct Disk {
    double weight = 1;
    double bytes = 0;
    double share(double more = 0) const { return (bytes + more) / weight; }
  };
  /// By a tenth, and it would take more than limits::kBalanceSlackBytes to make the two even.
  static bool is_clearly_fuller(const Disk& one, const Disk& other);
  std::optional<NodeId> fullest(std::vector<NodeId> holders) const;

  const metadata::Nodes& nodes_;
  std::map<NodeId, Disk> disks_;
  double segment_bytes_ = 0;  // of one replica of each segment
};

}  // namespace walrus::controller
