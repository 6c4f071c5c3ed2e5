// How many bytes of sealed segments each node stores, and which replicas should move so that all nodes store about the
// same. Pure.
//
// A replica moves in two steps: a node with less than its share makes an extra one, and the controller drops the
// fullest holder. Only holders in the racks with the most replicas count for that, so a move never leaves a segment in
// fewer racks.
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
  /// Only nodes that are up and not draining count. `nodes` outlives the object.
  explicit HeldBytes(const metadata::Nodes& nodes);
  /// Adds every partition of the cluster at once.
  explicit HeldBytes(const metadata::View& view);
  void add(const metadata::PartitionInfo& partition);

  std::uint64_t of(NodeId node) const;
  /// The node holds less than nine tenths of the average, and lacks more than limits::kBalanceSlackBytes of it.
  bool lacks_share(NodeId node) const;
  /// The segment's fullest holder has more than the average, and would still have as much as `node` after the move.
  bool should_move(const metadata::SegmentInfo& segment, NodeId node) const;
  /// Returns the segment's fullest holder (the last among equals), and subtracts the segment from that node's bytes.
  std::optional<NodeId> relieve_fullest(const metadata::SegmentInfo& segment);

 private:
  std::optional<NodeId> fullest(std::vector<NodeId> holders) const;
  std::uint64_t average() const { return bytes_.empty() ? 0 : total_ / bytes_.size(); }

  const metadata::Nodes& nodes_;
  std::map<NodeId, std::uint64_t> bytes_;
  std::uint64_t total_ = 0;
};

}  // namespace walrus::controller
