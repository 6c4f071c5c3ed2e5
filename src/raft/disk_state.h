// The files of a Raft member: its vote, its log and its newest snapshot, checked against each other. All changes of
// them go through this class. The snapshot's data is not kept in memory.
//
// How it fails: load() returns kCorrupt with file and position for damage, and when a file is missing. After any other
// error the content of the files is unknown until the next load().
//
// Loop thread only; every call that may write blocks it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "io/file.h"
#include "io/loop.h"
#include "raft/log.h"
#include "raft/snapshot.h"
#include "raft/vote.h"

namespace walrus::raft {

class DiskState {
 public:
  /// `loop` gives random numbers; it and `disk` outlive the object.
  DiskState(io::Loop& loop, io::Disk& disk, std::string directory, std::size_t log_file_bytes)
      : loop_(loop), disk_(disk), directory_(std::move(directory)), log_file_bytes_(log_file_bytes) {}

  /// Reads all files. Returns the newest snapshot with its data, if there is one.
  Result<std::optional<Snapshot>> load();
  void close() { log_.reset(); }

  /// Empty when the directory has never been used.
  const std::optional<Vote>& vote() const { return vote_; }
  Status save_vote(const Vote& vote);

  /// False after close() and after a load() that has failed.
  bool has_log() const { return log_.has_value(); }
  /// REQUIRES: has_log().
  Log& log() { return *log_; }
  const Log& log() const { return *log_; }

  /// Without its data; index 0 when there is none.
  const Snapshot& snapshot() const { return snapshot_; }
  std::size_t snapshot_bytes() const { return snapshot_bytes_; }
  /// With its data, from disk.
  io::Flow<Result<StoredSnapshot>> read_snapshot() {
    return read_snapshot_in_steps(loop_, disk_, directory_, snapshot_.index);
  }
  /// If the log does not have the snapshot's last entry, it begins anew after it.
  Status save_snapshot(const Snapshot& snapshot);
  /// The same for one whose data is in its unfinished file.
  Status finish_snapshot(const Snapshot& snapshot, std::size_t data_bytes);
  /// How many of the newest entries that the snapshot covers stay in the log for members that lag: at most
  /// `max_entries` and limits::kSnapshotTrailingBytes.
  std::uint64_t trailing_entries(std::uint64_t max_entries) const;
  /// Removes all entries that the snapshot covers, except the newest `trailing`.
  Status remove_covered_entries(std::uint64_t trailing);

  bool has_entries() const { return !log_->empty() || snapshot_.index > 0; }
  /// 0 when it is not known.
  std::uint64_t term_of(std::uint64_t index) const {
    return index == snapshot_.index ? snapshot_.term : log_->term_of(index);
  }
  /// The newest ones, committed or not.
  Result<Members> members() const;

  const std::string& directory() const { return directory_; }

 private:
  Status adopt_snapshot(const Snapshot& snapshot, std::size_t data_bytes);

  io::Loop& loop_;
  io::Disk& disk_;
  const std::string directory_;
  const std::size_t log_file_bytes_;
  std::optional<Vote> vote_;
  std::optional<Log> log_;
  Snapshot snapshot_;
  std::size_t snapshot_bytes_ = 0;
};

}  // namespace walrus::raft
