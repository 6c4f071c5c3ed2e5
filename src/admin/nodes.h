// Drains and removes nodes, for every protocol, and tells what each holds. Works on any node.
//
// Failure: those of call.h; kNotFound for an unknown node; kRefused with the reason.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "admin/call.h"
#include "metadata/state/nodes/disk_space.h"

namespace walrus::admin {

/// The segments of one node.
struct NodeLoad {
  std::uint64_t leads = 0;     ///< segments that are not sealed
  std::uint64_t replicas = 0;  ///< segments of which it is a replica or holder
  std::uint64_t records = 0;   ///< in its sealed segments
  std::uint64_t bytes = 0;     ///< of its sealed segments, as stored
  std::uint64_t stranded = 0;  ///< replicas that have nowhere to go: all other nodes have one, and the topic wants more
  std::uint64_t waiting = 0;   ///< other replicas, which cannot move until a node that is down returns
  std::uint64_t needed = 0;    ///< replicas for whose sake a removal is refused
  std::uint64_t last_replicas = 0;  ///< of segments whose records may be nowhere else
  std::optional<metadata::MoveEstimate::Moves> moves = {};

  std::uint64_t movable() const { return replicas - stranded - waiting; }
  /// A drain has nothing left to move.
  bool is_drained() const { return leads == 0 && replicas == stranded; }
};

std::map<NodeId, NodeLoad> node_loads(const metadata::View& view);

// What these changes would do to redundancy and disk space, in sentences for an operator.
std::vector<std::string> drain_effects(const metadata::View& view, NodeId node, const NodeLoad& load);
std::vector<std::string> removal_effects(const metadata::View& view, NodeId node, const NodeLoad& load);

/// A draining node leads no new segments, and its replicas move to other nodes as far as there are any.
io::Flow<Status> set_draining(Call call, NodeId node, bool draining);
/// `lose_data`: even if the node has the only replica of some segments.
io::Flow<Status> remove_node(Call call, NodeId node, bool lose_data);

/// What a new node needs to join. Whoever has it can read and change everything, so the call is audited.
io::Flow<Result<std::string>> join_token(Call call);

}  // namespace walrus::admin
