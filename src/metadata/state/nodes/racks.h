// Spreads replicas and voters over racks, so that one rack can fail. Nodes without a rack count as one rack. Pure.
#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <vector>

#include "metadata/state/view.h"

namespace walrus::metadata {

using Nodes = std::map<NodeId, NodeInfo>;

bool has_racks(const Nodes& nodes);

/// How many of `among` are in the rack of `node`.
std::size_t count_in_rack(const Nodes& nodes, std::span<const NodeId> among, NodeId node);
std::size_t count_racks(const Nodes& nodes, std::span<const NodeId> among);

/// Reorders so that each node is from the rack that is used least by `taken` and the nodes before it. Equals keep
/// their order.
void spread_over_racks(const Nodes& nodes, std::span<NodeId> order, std::span<const NodeId> taken = {});

/// The nodes of `among` in the racks that have the most of its nodes. Removing one of them harms the spread least.
std::vector<NodeId> in_fullest_racks(const Nodes& nodes, std::span<const NodeId> among);

}  // namespace walrus::metadata
