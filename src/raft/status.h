// The Raft part of METRICS, taken at one moment on the node loop. A field that libraft cannot provide is empty.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"

namespace walrus::raft {

enum class State { kFollower, kCandidate, kLeader };

/// One other member, as the leader sees it.
struct Peer {
  NodeId node_id;
  std::uint64_t match_index = 0;            ///< last entry that the member is known to hold
  std::optional<std::uint64_t> next_index;  ///< first entry that would be sent next
};

struct Metrics {
  NodeId node_id;
  State state = State::kFollower;
  std::uint64_t current_term = 0;
  std::uint64_t commit_index = 0;
  std::uint64_t last_applied = 0;
  std::optional<NodeId> leader_id;
  std::optional<NodeId> voted_for;
  std::uint64_t last_log_index = 0;
  std::uint64_t last_log_term = 0;
  std::uint64_t log_length = 0;        ///< entries in the log after the part that a snapshot replaced
  std::uint64_t log_memory_bytes = 0;  ///< what those entries take in memory
  std::uint64_t cluster_size = 0;      ///< members of the Raft configuration, whatever their role
  std::vector<Peer> peers;             ///< filled on the leader only
  std::uint64_t leader_changes = 0;    ///< terms with a leader that this node has seen, after the first
  std::uint64_t snapshot_bytes = 0;    ///< of the newest snapshot
  std::string suspended = {};          ///< why the member does not take part for now; empty when it does
  bool stalled = false;                ///< it is suspended until its disk has caught up
  bool writing = false;                ///< its files are behind its memory
  bool damaged = false;                ///< it is suspended until the group gives it a new id
  std::uint64_t mended_files = 0;      ///< damaged files that the member's start has replaced
  std::vector<NodeId> awaited = {};    ///< nodes that it must hear from before it votes (restart_wait.h)
};

}  // namespace walrus::raft
