// Checks the vote, the snapshot and the log of a member against each other: libraft does not, and files may be missing.
// A start and the scrub both use it. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "base/result.h"
#include "raft/entry.h"
#include "raft/vote.h"

namespace walrus::raft {

struct StoredState {
  std::optional<Vote> vote;
  std::uint64_t snapshot_index = 0;  ///< 0: there is none
  std::uint64_t snapshot_term = 0;   ///< 0 if it was not read
  std::uint64_t first_index = 1;     ///< of `entries`
  const std::deque<Entry>& entries;
};

/// Fails with kCorrupt; the message names `directory`.
Status check_stored_state(const StoredState& state, const std::string& directory);

}  // namespace walrus::raft
