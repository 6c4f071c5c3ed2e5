#include "metadata/service/stored_view.h"

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <vector>

#include "metadata/state/cluster_state.h"
#include "raft/file_check.h"
#include "raft/log_files.h"
#include "raft/second_snapshot.h"
#include "raft/snapshot.h"

namespace walrus::metadata {
namespace {

std::unexpected<Error> located(const Error& error, const std::string& path) {
  return fail(error.code, path + ": " + error.detail);
}

/// Like a running member: a command that the state refuses changes nothing.
Status apply(ClusterState& state, std::uint64_t index, const raft::Entry& entry) {
  if (entry.type != raft::EntryType::kCommand) {
    state.advance(index);
    if (entry.type != raft::EntryType::kChange) return {};
    WALRUS_ASSIGN(const raft::Members members, raft::decode_members(entry.payload));
    state.set_members(members);
    return {};
  }
  WALRUS_ASSIGN(const std::string_view bytes, raft::command_of_payload(entry.payload));
  Command command;
  if (!command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) command.Clear();
  const Status applied = state.apply(index, command);
  return !applied && applied.error().code == ErrorCode::kUnsupported ? applied : Status();
}

/// Restores the newest snapshot, or its second copy.
Status restore_snapshot(io::Disk& disk, const std::string& directory, ClusterState& state) {
  auto first = raft::read_snapshot(disk, directory);
  std::optional<raft::Snapshot> snapshot = raft::read_second_snapshot(disk, directory, first);
  if (!snapshot) {
    WALRUS_ASSIGN(snapshot, std::move(first));
  }
  if (!snapshot) return {};
  if (const Status restored = state.restore(snapshot->data); !restored) {
    return located(restored.error(), raft::snapshot_path(directory, snapshot->index));
  }
  if (state.version() < snapshot->index) state.advance(snapshot->index);
  state.set_members(snapshot->members);
  return {};
}

/// A log that is not compacted yet has all entries of the snapshot.
bool log_replaces_snapshot(io::Disk& disk, const std::string& directory) {
  const auto log = raft::read_log_files(disk, directory);
  return log && log->first_index == 1 &&
         log->entries.size() >= raft::newest_snapshot_index(disk, directory).value_or(UINT64_MAX);
}

/// As restore_snapshot(), but leaves the state empty if both copies are damaged and the log can do without them.
Status restore_needed_snapshot(io::Disk& disk, const std::string& directory, ClusterState& state) {
  const Status restored = restore_snapshot(disk, directory, state);
  const bool is_damaged = !restored && restored.error().code == ErrorCode::kCorrupt && state.version() == 0;
  return is_damaged && log_replaces_snapshot(disk, directory) ? Status() : restored;
}

}  // namespace

Result<ViewPtr> read_stored_view(io::Disk& disk, const std::string& directory) {
  ClusterState state;
  if (!disk.exists(directory).value_or(true)) return state.view();
  WALRUS_TRY(restore_snapshot(disk, directory, state));
  return view_after_stored_log(disk, directory, state);
}

std::vector<Error> check_stored_files(io::Disk& disk, const std::string& directory, const std::string& witness) {
  if (disk.exists(directory).value_or(true)) return raft::check_files(disk, directory, witness);
  if (disk.exists(witness).value_or(false)) return {Error{ErrorCode::kCorrupt, directory + " is gone"}};
  return {};
}

Result<std::vector<std::string>> salvage_stored_state(io::Disk& disk, const std::string& directory,
                                                      const std::string& witness, ClusterState& state) {
  std::vector<std::string> gaps;
  WALRUS_TRY(restore_needed_snapshot(disk, directory, state));
  const auto whole = view_after_stored_log(disk, directory, state);
  if (whole) return gaps;
  if (whole.error().code != ErrorCode::kCorrupt) return fail(whole.error());
  WALRUS_ASSIGN(const auto entries, raft::salvage_log_files(disk, directory));
  for (const auto& [index, entry] : entries) {
    if (index <= state.version()) continue;
    if (index > state.version() + 1) {
      gaps.push_back(fmt::format("entries {} to {} of the Raft log are lost", state.version() + 1, index - 1));
    }
    if (const Status status = apply(state, index, entry); !status) return located(status.error(), directory);
  }
  if (gaps.empty() && !raft::has_log_end(disk, directory, witness)) {
    gaps.push_back(fmt::format("the entries after {} of the Raft log are lost", state.version()));
  }
  return gaps;
}

Result<ViewPtr> view_after_stored_log(io::Disk& disk, const std::string& directory, ClusterState& state) {
  const std::uint64_t applied = state.version();
  WALRUS_ASSIGN(const raft::LogFiles log, raft::read_log_files(disk, directory));
  if (!log.entries.empty() && log.first_index > applied + 1) {
    return fail(ErrorCode::kCorrupt,
                fmt::format("{}: entries {} to {} are missing", directory, applied + 1, log.first_index - 1));
  }
  std::uint64_t index = log.first_index;
  for (const raft::Entry& entry : log.entries) {
    if (index > applied) {
      if (const Status status = apply(state, index, entry); !status) return located(status.error(), directory);
    }
    ++index;
  }
  return state.view();
}

}  // namespace walrus::metadata
