#include "raft/file_check.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/limits.h"
#include "raft/log_files.h"
#include "raft/second_snapshot.h"
#include "raft/snapshot.h"
#include "raft/stored_state.h"
#include "raft/vote.h"
#include "raft/witness.h"

namespace walrus::raft {
namespace {

/// A damaged vote is reported by itself, and says nothing against the log.
Status check_stored_log(io::Disk& disk, const std::string& directory, const Result<std::optional<Vote>>& read_vote,
                        LogPosition synced, std::uint64_t last_index) {
  const std::optional<Vote> vote = read_vote.value_or(Vote{.term = UINT64_MAX, .voted_for = {}});
  WALRUS_ASSIGN(const std::uint64_t snapshot, newest_snapshot_index(disk, directory));
  WALRUS_ASSIGN(const LogFiles log, read_log_files(disk, directory));
  if (log.files.empty()) {
    // A restore and --force-new-cluster leave only a snapshot.
    if ((!vote || snapshot > 0) && last_index == 0 && synced == LogPosition()) return {};
    return fail(ErrorCode::kCorrupt, directory + ": the files of the log are missing");
  }
  WALRUS_TRY(check_stored_state(
      {.vote = vote, .snapshot_index = snapshot, .first_index = log.first_index, .entries = log.entries}, directory));
  const std::string last_path = log_file_path(directory, log.files.back().sequence);
  const std::uint64_t stored = std::max(snapshot, log.first_index + log.entries.size() - 1);
  if (stored < last_index) {
    return fail(ErrorCode::kCorrupt,
                fmt::format("{}: entries {} to {} are missing", last_path, stored + 1, last_index));
  }
  if (log.size < limits::kRaftLogFileBytes) {
    return fail(ErrorCode::kCorrupt, fmt::format("{}: the file was cut to {} bytes", last_path, log.size));
  }
  return check_log_end(log, directory, synced, limits::kRaftLogFileBytes);
}

Status check_stored_snapshot(io::Disk& disk, const std::string& path) {
  WALRUS_ASSIGN(const auto file, disk.open(path, {}, nullptr));
  SnapshotCheck check;
  std::string piece(limits::kMiB, '\0');
  for (std::uint64_t at = 0;; at += piece.size()) {
    WALRUS_ASSIGN(const std::size_t read, file->read(at, piece.data(), piece.size()));
    check.add(std::string_view(piece).substr(0, read));
    if (read < piece.size()) return check.finish(path);
  }
}

}  // namespace

std::vector<Error> check_vote_and_log(io::Disk& disk, const std::string& directory, const std::string& witness_path,
                                      std::uint64_t last_index) {
  std::vector<Error> errors;
  const auto read = read_witness(io::WitnessFile(disk, witness_path));
  if (!read) errors.push_back(read.error());
  const std::optional<Witness> witness = read.value_or(std::nullopt);
  if (const auto id = load_member_id(disk, directory); !id) errors.push_back(id.error());
  auto vote = load_vote(disk, directory);
  if (vote && *vote && witness && witness->vote.is_later_than(**vote)) {
    vote = fail(ErrorCode::kCorrupt, directory + "/vote: it is outdated");
  }
  if (!vote) errors.push_back(vote.error());
  const Status log = check_stored_log(disk, directory, vote, witness ? witness->log : LogPosition(), last_index);
  if (!log) errors.push_back(log.error());
  return errors;
}

bool has_log_end(io::Disk& disk, const std::string& directory, const std::string& witness_path) {
  const auto witness = read_witness(io::WitnessFile(disk, witness_path)).value_or(std::nullopt);
  const LogPosition synced = witness ? witness->log : LogPosition();
  return check_stored_log(disk, directory, load_vote(disk, directory), synced, 0) ||
         (witness && has_intact_end(disk, directory, synced, limits::kRaftLogFileBytes));
}

Status note_lost_log_end(io::Disk& disk, const std::string& directory, const std::string& witness_path) {
  io::WitnessFile file(disk, witness_path);
  WALRUS_ASSIGN(auto witness, read_witness(file));
  WALRUS_ASSIGN(const LogFiles log, read_log_files(disk, directory));
  if (!witness || log.files.empty()) return fail(ErrorCode::kNotFound, directory + " has no log, or no witness");
  witness->log = {.sequence = log.files.back().sequence, .appends = log.appends + 1};
  return file.write(encode_witness(*witness));
}

std::vector<std::string> snapshot_files(io::Disk& disk, const std::string& directory) {
  std::vector<std::string> paths;
  const std::uint64_t index = newest_snapshot_index(disk, directory).value_or(0);  // the log's check reports an error
  if (index > 0) paths.push_back(snapshot_path(directory, index));
  if (disk.exists(second_snapshot_path(directory)).value_or(false)) paths.push_back(second_snapshot_path(directory));
  return paths;
}

std::vector<Error> check_files(io::Disk& disk, const std::string& directory, const std::string& witness_path) {
  std::vector<Error> errors = check_vote_and_log(disk, directory, witness_path, 0);
  for (const std::string& path : snapshot_files(disk, directory)) {
    if (const Status snapshot = check_stored_snapshot(disk, path); !snapshot) errors.push_back(snapshot.error());
  }
  return errors;
}

}  // namespace walrus::raft
