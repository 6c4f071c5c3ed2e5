// Limits the memory of the reads that a shard has given to its disk. A read has its buffer from the moment it is
// queued, and it goes on after its client, or the node that asked for it, has given up. So no budget of a requester can
// bound them on a slow disk.
//
// Reads for consumers begin in the order of their arrival, when their buffer fits. Background reads are only counted:
// they are few, and the disk serves them last, so they would keep the others waiting. Loop thread only.
#pragma once

#include <cstddef>
#include <deque>
#include <utility>

#include "io/disk_queue.h"
#include "io/loop.h"

namespace walrus::storage {

class ReadBuffers {
 public:
  explicit ReadBuffers(std::size_t limit) : limit_(limit) {}

  /// False when the read must wait(). One that exceeds the limit runs alone.
  bool try_reserve(io::DiskClass disk_class, std::size_t bytes);
  /// `begin` runs during a later release(), with the bytes reserved.
  void wait(std::size_t bytes, io::Task begin) { waiting_.push_back({bytes, std::move(begin)}); }
  /// For each read that has begun, when the disk has finished it.
  void release(io::DiskClass disk_class, std::size_t bytes);
  std::size_t bytes() const { return consumer_bytes_ + background_bytes_; }
  /// The reads that wait never begin.
  void clear() { waiting_.clear(); }

 private:
  struct Waiting {
    std::size_t bytes;
    io::Task begin;
  };
  bool fits(std::size_t bytes) const { return consumer_bytes_ == 0 || consumer_bytes_ + bytes <= limit_; }

  const std::size_t limit_;
  std::size_t consumer_bytes_ = 0;
  std::size_t background_bytes_ = 0;
  std::deque<Waiting> waiting_;
};

}  // namespace walrus::storage
