// Limits what the reads that a shard has given to its disk hold: bytes of buffers, or open files. A read has them from
// the moment it is queued, and it goes on after its client, or the node that asked for it, has given up. So no budget
// of a requester can bound them on a slow disk.
//
// Reads for consumers begin in the order of their arrival, when they fit. Background reads are only counted:
// they are few, and the disk serves them last, so they would keep the others waiting. Loop thread only.
#pragma once

#include <cstddef>
#include <deque>
#include <utility>

#include "io/disk_queue.h"
#include "io/loop.h"

namespace walrus::storage {

class ReadBudget {
 public:
  explicit ReadBudget(std::size_t limit) : limit_(limit) {}

  /// False when the read must wait(). One that exceeds the limit runs alone.
  bool try_reserve(io::DiskClass disk_class, std::size_t units);
  /// `begin` runs during a later release(), with the units reserved.
  void wait(std::size_t units, io::Task begin) { waiting_.push_back({units, std::move(begin)}); }
  /// For each read that has begun, when the disk has finished it.
  void release(io::DiskClass disk_class, std::size_t units);
  std::size_t in_use() const { return of_consumers_ + of_background_; }
  /// The reads that wait never begin.
  void clear() { waiting_.clear(); }

 private:
  struct Waiting {
    std::size_t units;
    io::Task begin;
  };
  bool fits(std::size_t units) const { return of_consumers_ == 0 || of_consumers_ + units <= limit_; }

  const std::size_t limit_;
  std::size_t of_consumers_ = 0;
  std::size_t of_background_ = 0;
  std::deque<Waiting> waiting_;
};

}  // namespace walrus::storage
