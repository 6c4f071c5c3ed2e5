// Writes the files of a Raft log. Each call is durable when it returns, and a crash at any moment leaves the log as it
// was before or after the call, never with a part of an append.
//
// How it works: files log-<sequence> of limits::kRaftLogFileBytes, written with zeros beforehand, so that an append is
// one write and one fdatasync that change no file metadata. A file's header says from which index on it holds the log;
// it supersedes earlier files from there. So the log is truncated, at a conflict or after a torn tail, by making a new
// file, and one rename commits that. Format: docs/internals/format/raft.md.
//
// How it fails: kDiskFull and kIo. After a failure the file's content is unknown: the object refuses everything
// (kPoisoned), and the log has to be opened anew.
//
// Blocking; any one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/result.h"
#include "io/file.h"
#include "raft/entry.h"
#include "raft/log_files.h"
#include "raft/log_format.h"

namespace walrus::raft {

struct LogOptions {
  std::string directory;
  std::uint64_t salt = 0;  ///< random, so that no payload can look like a record
  std::size_t file_bytes = limits::kRaftLogFileBytes;
  std::optional<LogPosition> synced = {};  ///< with it, open() applies check_log_end()
};

class LogWriter {
 public:
  LogWriter(io::Disk& disk, LogOptions options) : disk_(&disk), options_(std::move(options)) {}

  /// The first call: returns what the files hold, and cuts off an append that was not finished.
  Result<LogFiles> open();
  /// Everything before this position is durable.
  LogPosition position() const { return {header_.sequence, appends_}; }
  /// Puts `entries` at first, first+1, …, in place of all entries from `first` on.
  Status append(std::uint64_t first, std::span<const Entry> entries);
  /// Removes the files that hold only entries below `keep_from`.
  Status remove_prefix(std::uint64_t keep_from);
  /// Replaces all files with one that has `entries` from `first` on. The writer stays usable if that file cannot be
  /// made.
  Status replace(std::uint64_t first, std::span<const Entry> entries);

 private:
  Status go_on_with(const LogFiles& log);
  Status start_file(std::uint64_t first_index, bool restarts, std::span<const Entry> entries = {});
  Status append_to_file(std::uint64_t first, std::span<const Entry> entries);
  std::string path_of(std::uint64_t sequence) const { return log_file_path(options_.directory, sequence); }
  Status poison(Error error);

  io::Disk* disk_;
  LogOptions options_;
  std::vector<LogFile> files_;  // by sequence, without gaps; the last one is written to
  std::unique_ptr<io::File> file_;
  log_format::FileHeader header_;  // of the last file
  std::uint64_t appends_ = 0;      // in the last file
  std::uint64_t end_ = 0;          // position of the next append in the last file
  std::uint64_t next_index_ = 1;
  bool poisoned_ = false;
};

}  // namespace walrus::raft
