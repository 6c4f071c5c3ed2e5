// The durable log of one Raft member: entries by index, all of them also in memory.
//
// Guarantees: append() and truncation are durable when they return, and a crash at any moment leaves the log as it was
// before or after the call, never with a part of an append. open() finds all durable entries again, or reports the
// damage: it cuts off only an append that was not finished, and returns kCorrupt with file and position for anything
// else. Only remove_prefix() and restart() remove entries.
//
// Happy path: open() once, append() per batch of entries, remove_prefix() after a snapshot.
//
// How it works: files log-<sequence> of limits::kRaftLogFileBytes, written with zeros beforehand, so that an append is
// one write and one fdatasync that change no file metadata. A file's header says from which index on it holds the log;
// it supersedes earlier files from there. So the log is truncated, at a conflict or after a torn tail, by making a new
// file, and one rename commits that. Format: docs/internals/format/raft.md.
//
// How it fails: kDiskFull and kIo. After a failure the file's content is unknown: the object refuses everything
// (kPoisoned), and the log has to be opened anew.
//
// Blocking; one thread.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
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

class Log {
 public:
  static Result<Log> open(io::Disk& disk, LogOptions options);

  /// The index of the log's first entry; last_index() + 1 when there is none.
  std::uint64_t first_index() const { return first_index_; }
  std::uint64_t last_index() const { return first_index_ + entries_.size() - 1; }
  bool empty() const { return entries_.empty(); }
  /// The entries in order of their index, from first_index() on.
  const std::deque<Entry>& entries() const { return entries_; }
  /// Null when the log does not have the entry.
  const Entry* find(std::uint64_t index) const;
  /// 0 when the log does not have the entry.
  std::uint64_t term_of(std::uint64_t index) const;
  /// Payload bytes in memory.
  std::size_t bytes() const { return bytes_; }
  /// Everything before this position is durable.
  LogPosition position() const { return {header_.sequence, appends_}; }

  /// Puts `entries` at first, first+1, …, in place of all entries from `first` on. REQUIRES: first_index() <= first <=
  /// last_index() + 1.
  Status append(std::uint64_t first, std::span<const Entry> entries);
  /// Forgets the entries below `keep_from`, and the files that hold nothing else.
  Status remove_prefix(std::uint64_t keep_from);
  /// Forgets everything; the next entry is `next_index`.
  Status restart(std::uint64_t next_index);
  /// Writes all entries to a new file, and removes the others, which may be damaged or gone. The log stays usable if
  /// there is no space for that.
  Status rewrite();

 private:
  Log(io::Disk& disk, LogOptions options) : disk_(&disk), options_(std::move(options)) {}
  Status load();
  Status start_file(std::uint64_t first_index, bool restarts, std::span<const Entry> entries = {});
  Status append_to_file(std::uint64_t first, std::span<const Entry> entries);
  void truncate_memory(std::uint64_t from);
  void drop_memory_prefix(std::uint64_t keep_from);
  std::string path_of(std::uint64_t sequence) const { return log_file_path(options_.directory, sequence); }
  Status poison(Error error);

  io::Disk* disk_;
  LogOptions options_;
  std::deque<Entry> entries_;
  std::uint64_t first_index_ = 1;
  std::size_t bytes_ = 0;
  std::vector<LogFile> files_;  // by sequence, without gaps; the last one is written to
  std::unique_ptr<io::File> file_;
  log_format::FileHeader header_;  // of the last file
  std::uint64_t appends_ = 0;      // in the last file
  std::uint64_t end_ = 0;          // position of the next append in the last file
  bool poisoned_ = false;
};

}  // namespace walrus::raft
