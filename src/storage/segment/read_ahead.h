// Brings the bytes that a sequential reader will ask for next into the page cache (docs/internals/adr/0085). The
// kernel's own read-ahead is off for segment files, since it would pass the disk's scheduler by.
//
// What is read is thrown away, and so is an error: the reader's own read checks the bytes, and reports what is wrong.
// Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <vector>

#include "io/disk_class.h"
#include "io/disk_queue.h"
#include "io/file.h"
#include "io/loop.h"

namespace walrus::storage {

class ReadAhead {
 public:
  struct Range {
    const io::File* file = nullptr;
    io::DiskClass disk_class = io::DiskClass::kReads;
    std::uint64_t position = 0;
    std::size_t size = 0;
  };

  /// `max_bytes`: of all reads in flight. The queue is closed before this object is destroyed.
  ReadAhead(io::Loop& loop, io::DiskQueue& queue, std::size_t max_bytes)
      : loop_(loop), queue_(queue), max_bytes_(max_bytes) {}

  /// Does nothing if the range is cached or being read, or if too much is in flight. REQUIRES: `size` is not 0.
  void start(std::shared_ptr<io::File> file, io::DiskClass disk_class, std::uint64_t position, std::size_t size);
  /// The tasks that run when the read of a part of `range` has ended; null if there is no such read. A reader that did
  /// not wait would be charged for the same bytes again.
  std::vector<io::Task>* waiters_for(const Range& range);
  std::size_t bytes() const { return bytes_; }
  /// Waiters never run. REQUIRES: the queue is closed.
  void clear() { reads_.clear(); }

 private:
  struct Read {
    Range range;
    std::vector<io::Task> waiters = {};
  };

  io::Loop& loop_;
  io::DiskQueue& queue_;
  const std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  std::list<Read> reads_;  // in flight
  io::TimePoint paused_until_{};
};

}  // namespace walrus::storage
