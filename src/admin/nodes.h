// Drains and removes nodes, for every protocol, and tells what each holds. Works on any node.
//
// Failure: those of call.h; kNotFound for an unknown node; kRefused with the reason.
#pragma once

#include <cstdint>
#include <map>

#include "admin/call.h"

namespace walrus::admin {

/// The segments of one node.
struct NodeLoad {
  std::uint64_t leads = 0;     ///< segments that are not sealed
  std::uint64_t replicas = 0;  ///< segments of which it is a replica or holder
  std::uint64_t records = 0;   ///< in its sealed segments
  std::uint64_t bytes = 0;     ///< of its sealed segments, as stored
};

std::map<NodeId, NodeLoad> node_loads(const metadata::View& view);

/// A draining node gets no new segments, and its replicas are copied to other nodes.
io::Flow<Status> set_draining(Call call, NodeId node, bool draining);
/// `lose_data`: even if the node has the only replica of some segments.
io::Flow<Status> remove_node(Call call, NodeId node, bool lose_data);

}  // namespace walrus::admin
