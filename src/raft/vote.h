// The term of a Raft member and its vote in that term, which it must never forget. One small file, replaced as a whole
// (written under another name, synced, renamed), so that it is intact at every moment; other content is damage.
// Format: docs/internals/format/raft.md. Blocking; any one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"
#include "io/file.h"

namespace walrus::raft {

struct Vote {
  std::uint64_t term = 0;
  RaftId voted_for;  ///< 0: nobody yet in this term

  /// True if a member can have this vote only after `other`, never before it.
  bool is_later_than(const Vote& other) const {
    return term > other.term || (term == other.term && voted_for != RaftId() && other.voted_for == RaftId());
  }
  friend bool operator==(const Vote&, const Vote&) = default;
};

std::string encode_vote(const Vote& vote);
Result<Vote> decode_vote(std::string_view file);

/// Empty when there is no file: this directory has never been used. kCorrupt with the path for damage.
Result<std::optional<Vote>> load_vote(io::Disk& disk, const std::string& directory);
/// Durable when it returns.
Status save_vote(io::Disk& disk, const std::string& directory, const Vote& vote);

}  // namespace walrus::raft
