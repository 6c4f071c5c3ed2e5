// Whether this node is in contact with the Raft leader, and what it may still serve when it is not
// (docs/internals/adr/0077). controller/links/ decides it, and each loop has a copy. Plain values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/result.h"
#include "io/loop.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

struct Contact {
  enum class State : std::uint8_t {
    kAttached,  ///< it and the Raft leader have reached each other within limits::kSuspectAfter
    kWaiting,   ///< no leader, and the nodes that it does not reach are too few to elect one
    kInDoubt,   ///< those nodes are enough, but seem to have stopped
    kDetached,  ///< other nodes have a leader, or may have one: clients are sent to them
  };
  /// A time without contact.
  struct Outage {
    io::TimePoint began = {};
    io::TimePoint ended = {};
    Version version = 0;  ///< of the view during it
    bool operator==(const Outage&) const = default;
  };

  State state = State::kAttached;
  /// In doubt or detached: this node, and the nodes that it reaches, unless one of them knows of a leader.
  std::vector<NodeId> side = {};
  /// Attached, but with bad links: the nodes that it does not reach.
  std::vector<NodeId> unreachable = {};
  io::TimePoint detached_at = {};
  Outage last_outage = {};

  bool operator==(const Contact&) const = default;

  bool is_detached() const { return state == State::kDetached; }
  bool is_on_side(NodeId node) const { return std::ranges::find(side, node) != side.end(); }
  /// No node outside `side` can take the partition over: its leader and a majority of its replicas are within.
  bool side_has_quorum(const PartitionInfo& partition) const;
  /// False if the partition may have another leader, and more records, without this node knowing.
  bool knows_end(const PartitionInfo& partition) const { return state < State::kInDoubt || side_has_quorum(partition); }
  /// False if clients of the partition must go to another node.
  bool serves(const PartitionInfo& partition) const { return !is_detached() || side_has_quorum(partition); }
};

/// The cluster has found that a running node is cut off from another one, or keeps failing. It takes one that has just
/// reached the Raft leader again for down.
inline bool has_bad_links(const View& view, NodeId id) {
  const NodeInfo* const node = view.find_node(id);
  return node != nullptr && (node->state == NodeState::kDown || node->degradation == Degradation::kCutOff ||
                             node->degradation == Degradation::kUnstable);
}

/// The refusal of a detached node.
inline Error detached_error() { return {ErrorCode::kDetached, "this node is cut off from the Raft leader"}; }

}  // namespace walrus::metadata
