// The identity, the directory and the limits of a Raft member.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/ids.h"
#include "base/limits.h"
#include "io/loop.h"
#include "raft/disk_state.h"
#include "raft/libraft.h"

namespace walrus::raft {

struct ConsensusOptions {
  RaftId id;  ///< the member's id until it loses its files
  NodeId node_id;
  std::string directory;
  Timing timing;
  std::uint64_t snapshot_threshold = limits::kSnapshotThresholdEntries;
  std::uint64_t snapshot_trailing = limits::kSnapshotTrailingEntries;
  std::size_t snapshot_trailing_bytes = limits::kSnapshotTrailingBytes;  ///< as many new ones make a snapshot due
  std::size_t log_file_bytes = limits::kRaftLogFileBytes;
  RecoveryOptions recovery = {};
  io::Duration restart_wait{0};  ///< restart_wait.h
};

}  // namespace walrus::raft
