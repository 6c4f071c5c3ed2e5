// Writes records to stdout, each with a newline, gathered into large writes.
//
// A record counts as written once all of it is in the pipe, socket or file, and as taken once the reader has read all
// of it from there (stdout_backlog.h). A command that consumes calls await_reader() before it lets go of records, and
// asks for no more than batch_size() at a time. When nothing reads stdout any more (closed()), unread_ranges() lists
// the records that were not taken. After a request to stop, it waits for the reader only as long as that keeps reading.
// Main thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "cli/stdout_backlog.h"
#include "cli/stop_signal.h"

namespace walrus::cli {

/// Records first … end - 1 of a partition.
struct OffsetRange {
  std::uint64_t first = 0;
  std::uint64_t end = 0;
  std::uint32_t partition = 0;
  friend bool operator==(const OffsetRange&, const OffsetRange&) = default;
};

class RecordOutput {
 public:
  explicit RecordOutput(const StopSignal& stop);
  ~RecordOutput();
  RecordOutput(const RecordOutput&) = delete;
  RecordOutput& operator=(const RecordOutput&) = delete;

  /// Writes when enough is gathered. Once the output is closed, records are only counted.
  void add(std::string_view record, std::uint64_t offset, std::uint32_t partition = 0);
  /// Writes the gathered records.
  void flush();
  /// Writes the gathered records, and waits until the reader has taken all. False if it never will: then closed().
  bool await_reader();
  /// How many records to add before the next await_reader(): few at first, and then as many as the reader gets through
  /// in a moment. That bounds what a reader has in its own buffer when it dies.
  std::uint64_t batch_size() const { return backlog_.can_exist() ? batch_size_ : UINT64_MAX; }

  /// True once nothing reads stdout any more, or a write has failed. Does not wait.
  bool closed();
  /// Readable once nothing reads stdout any more; -1 if stdout has no such reader.
  int descriptor() const { return hangup_; }

  /// 0, or the errno of the write that failed: EPIPE when the reader has gone, ETIMEDOUT when it read nothing after a
  /// request to stop.
  int error() const { return error_; }
  std::uint64_t taken() const { return taken_; }
  std::uint64_t taken_bytes() const { return taken_bytes_; }
  /// REQUIRES: closed(). The records that the reader has not taken, in the order in which they were added.
  std::vector<OffsetRange> unread_ranges() const;

 private:
  using Clock = std::chrono::steady_clock;

  struct Entry {
    std::uint64_t end;  // after its newline, in bytes since the beginning
    std::uint64_t offset;
    std::size_t bytes;  // without the newline
    std::uint32_t partition;
  };

  bool reader_goes_on() const;
  /// How many of buffer_'s last `unsent` bytes a writable pipe accepts without blocking: whole records, if they fit.
  std::size_t at_once(std::size_t unsent) const;
  /// Looks at the backlog. True if the reader has got further.
  bool count_taken();
  void sleep_for(Clock::duration time) const;

  const StopSignal& stop_;
  const StdoutBacklog backlog_;
  int hangup_ = -1;
  std::string buffer_;
  std::deque<Entry> entries_;  // the records that are not taken yet
  std::uint64_t added_end_ = 0;
  std::uint64_t sent_end_ = 0;
  std::uint64_t taken_end_ = 0;
  std::uint64_t last_backlog_ = 0;  // when it was last looked at
  std::uint64_t ahead_ = 0;         // of last_backlog_, the bytes up to the last one that was sent from here
  std::uint64_t taken_ = 0;
  std::uint64_t taken_bytes_ = 0;
  std::uint64_t batch_size_ = 1;
  std::uint64_t batch_records_ = 0;  // added since the last await_reader()
  Clock::time_point batch_began_;
  int error_ = 0;
};

}  // namespace walrus::cli
