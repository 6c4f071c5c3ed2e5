// Writes records to stdout, each with a newline, gathered into large writes.
//
// A record counts as written once the reader can read all of it. When nothing reads stdout any more (closed()),
// unread_ranges() lists the records that the reader did not get: those not written and, if stdout is a pipe, those
// still in it. After a request to stop, it waits for the reader only as long as that keeps reading. Main thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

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
  /// Shrinks a pipe to about `max_unread` bytes (0: no change), so that a reader that exits leaves few records unread.
  explicit RecordOutput(const StopSignal& stop, int max_unread = 0);
  ~RecordOutput();
  RecordOutput(const RecordOutput&) = delete;
  RecordOutput& operator=(const RecordOutput&) = delete;

  /// Writes when enough is gathered. Once the output is closed, records are only counted.
  void add(std::string_view record, std::uint64_t offset, std::uint32_t partition = 0);
  /// Writes the gathered records.
  void flush();

  /// True once nothing reads stdout any more, or a write has failed. Does not wait.
  bool closed();
  /// Readable once nothing reads stdout any more; -1 if stdout has no such reader.
  int descriptor() const { return hangup_; }

  /// 0, or the errno of the write that failed: EPIPE when the reader has gone, ETIMEDOUT when it read nothing after a
  /// request to stop.
  int error() const { return error_; }
  std::uint64_t written() const { return written_; }
  std::uint64_t written_bytes() const { return written_bytes_; }
  /// REQUIRES: closed(). The records that the reader did not read whole, in the order in which they were added.
  std::vector<OffsetRange> unread_ranges() const;

 private:
  struct Entry {
    std::uint64_t end;  // after its newline, in bytes since the beginning
    std::uint64_t offset;
    std::size_t bytes;  // without the newline
    std::uint32_t partition;
  };

  bool reader_goes_on() const;
  /// How many of buffer_'s last `unsent` bytes a writable pipe accepts without blocking: whole records, if they fit.
  std::size_t at_once(std::size_t unsent) const;
  void count_written();
  void fail(int error);

  const StopSignal& stop_;
  int hangup_ = -1;
  std::size_t pipe_bytes_ = 0;  // capacity of the pipe; 0: stdout is not a pipe
  std::string buffer_;
  std::deque<Entry> entries_;  // records that may be unread in the pipe, then those in buffer_
  std::size_t unwritten_ = 0;  // how many entries, at the back, are not written whole
  std::uint64_t added_end_ = 0;
  std::uint64_t sent_end_ = 0;
  std::uint64_t written_ = 0;
  std::uint64_t written_bytes_ = 0;
  int error_ = 0;
};

}  // namespace walrus::cli
