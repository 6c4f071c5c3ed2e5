#include "raft/stored_state.h"

#include <fmt/core.h>

#include <algorithm>

namespace walrus::raft {

Status check_stored_state(const StoredState& state, const std::string& directory) {
  const auto corrupt = [&](const std::string& what) { return fail(ErrorCode::kCorrupt, directory + ": " + what); };
  const std::deque<Entry>& entries = state.entries;
  const bool used = state.snapshot_index > 0 || !entries.empty();
  if (used && !state.vote) return corrupt("there is a log or a snapshot, but no vote file");
  if (state.first_index > state.snapshot_index + 1) {
    return corrupt(fmt::format("entries {} to {} are missing", state.snapshot_index + 1, state.first_index - 1));
  }
  if (state.first_index == 1 && !entries.empty() && entries.front().type != EntryType::kChange) {
    return corrupt("entry 1 does not name the members");
  }
  for (std::size_t i = 0; i < entries.size(); ++i) {
    bool valid = true;
    if (entries[i].type == EntryType::kChange) valid = decode_members(entries[i].payload).has_value();
    if (entries[i].type == EntryType::kCommand) valid = command_of_payload(entries[i].payload).has_value();
    if (!valid) return corrupt(fmt::format("entry {} cannot be read", state.first_index + i));
  }
  const std::uint64_t newest_term = std::max(entries.empty() ? 0 : entries.back().term, state.snapshot_term);
  if (used && newest_term > state.vote->term) {
    return corrupt(fmt::format("the vote file has term {}, the log term {}", state.vote->term, newest_term));
  }
  return {};
}

}  // namespace walrus::raft
