// The log of one Raft member: its entries by index in memory, and the writer of its files (log_writer.h).
//
// open() finds all durable entries again, or reports the damage: it cuts off only an append that was not finished, and
// returns kCorrupt with file and position for anything else.
//
// A running member changes the memory first, and lets the writer follow on another thread (disk_state.h). The calls
// that return a Status change both, and block; the writer must be idle then.
#pragma once

#include <cstdint>
#include <deque>
#include <span>
#include <utility>

#include "base/result.h"
#include "io/file.h"
#include "raft/entry.h"
#include "raft/log_writer.h"

namespace walrus::raft {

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
  std::size_t memory_bytes() const { return bytes_ + entries_.size() * sizeof(Entry); }

  /// Puts `entries` at first, first+1, …, in place of all entries from `first` on. REQUIRES: first_index() <= first <=
  /// last_index() + 1.
  Status append(std::uint64_t first, std::span<const Entry> entries);
  /// Forgets everything; the next entry is `next_index`.
  Status restart(std::uint64_t next_index);
  /// Writes all entries to a new file, and removes the others, which may be damaged or gone. The log stays usable if
  /// there is no space for that.
  Status rewrite();

  /// As append().
  void append_in_memory(std::uint64_t first, std::span<const Entry> entries);
  /// Forgets the entries below `keep_from`.
  void remove_prefix_in_memory(std::uint64_t keep_from);
  LogWriter& writer() { return writer_; }

 private:
  Log(io::Disk& disk, LogOptions options) : writer_(disk, std::move(options)) {}

  std::deque<Entry> entries_;
  std::uint64_t first_index_ = 1;
  std::size_t bytes_ = 0;
  LogWriter writer_;
};

}  // namespace walrus::raft
