// What the page cache holds of a segment's file that the disk has not been given. The disk's scheduler charges it to
// the write-back or the sync that writes it. An estimate: the kernel may write pages by itself. Pure; one thread.
#pragma once

#include <cstdint>
#include <utility>

#include "base/limits.h"
#include "io/disk_class.h"

namespace walrus::storage {

class DirtyPages {
 public:
  void on_cached_write(std::uint64_t bytes) { at_end_ += bytes; }
  /// A direct write leaves the block that it shares with the write before it in the page cache.
  void on_direct_write() { ++lone_blocks_; }

  /// The bytes at the end of the file that were written through the page cache.
  std::uint64_t at_end() const { return at_end_; }
  std::uint64_t take_for_write_back() { return std::exchange(at_end_, 0); }
  io::DiskCost take_for_sync() {
    io::DiskCost cost = io::DiskCost::of_transfer(take_for_write_back());
    cost.bytes += lone_blocks_ * limits::kDirectAlignment;
    cost.operations += std::exchange(lone_blocks_, 0);
    return cost;
  }

 private:
  std::uint64_t at_end_ = 0;
  std::uint64_t lone_blocks_ = 0;
};

}  // namespace walrus::storage
