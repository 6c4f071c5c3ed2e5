// Which partitions should get another leader, so that each topic's leaders are even, and then the nodes' totals. Pure:
// all nodes with the same view make the same plan.
//
// Any part of a plan may be executed, in any order, and makes the leaders more even. So planning again after each
// part ends with an empty plan.
#pragma once

#include <functional>
#include <vector>

#include "metadata/state/view.h"

namespace walrus::metadata {

struct LeaderMove {
  PartitionPtr partition;
  NodeId to;
};

inline bool can_lead(const NodeInfo& node) { return node.stays() && node.serves(); }

/// A topic is even if no node leads two of its partitions more than another. The totals are even in the same case, or
/// if no node leads more than 1.2 times the average. While a node is down or degraded, only the totals count: its
/// return would undo the other moves.
std::vector<LeaderMove> plan_leader_moves(const View& view, const std::function<bool(const PartitionInfo&)>& may_move);

/// For SealAndOpen.avoid: all nodes but the new leader.
std::vector<NodeId> nodes_to_avoid(const View& view, const LeaderMove& move);

}  // namespace walrus::metadata
