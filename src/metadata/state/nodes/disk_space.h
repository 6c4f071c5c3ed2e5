// What the nodes' disks can hold, by the sizes and uses in the metadata. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "metadata/state/view.h"

namespace walrus::metadata {

/// A replica moves to a disk only while this share of it stays free for writers.
inline constexpr std::uint64_t kPercentLeftByMoves = 15;

/// The size of the node's disk. One that is not reported counts as average, or as 1 if none is.
double disk_weight(const View& view, NodeId node);

/// The nodes that are neither removed nor draining, whether they are up or not.
std::size_t count_lasting_nodes(const View& view);

/// Estimates whether the other nodes have space for the replicas of one. The metadata lacks the size of an open
/// segment, so that counts as full, as far as its disk is used.
class MoveEstimate {
 public:
  struct Moves {
    std::uint64_t bytes = 0;    ///< that would move
    std::uint64_t fitting = 0;  ///< of those
  };

  /// `view` outlives the object.
  explicit MoveEstimate(const View& view) : view_(view) {}
  void add(const PartitionInfo& partition);
  /// Nothing while a node has not reported its disk.
  std::optional<Moves> without(NodeId node) const;

 private:
  const View& view_;
  std::map<std::vector<NodeId>, double> bytes_;  // by the sorted replicas
};

}  // namespace walrus::metadata
