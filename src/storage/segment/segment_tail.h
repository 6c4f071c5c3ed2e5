// The newest batches of a segment: from append() until they are durable and in its file. Read from memory meanwhile.
// Loop thread only.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "storage/segment.h"
#include "storage/segment/segment_file.h"

namespace walrus::storage {

class SegmentTail {
 public:
  /// `begin` is the end of the segment without the batch.
  void add(const SegmentEnd& begin, SharedBytes batch) { batches_.push_back({begin, std::move(batch)}); }

  /// As Segment::read(). REQUIRES: the tail holds `from`.
  Batches read(Offset from, Offset limit, std::size_t max_bytes) const;
  /// The next batches to write to the file: those between two positions, up to about kSegmentReadBytes.
  Batches next_to_write(std::uint64_t from, std::uint64_t to) const;
  /// Where the batch with this base offset begins; null when there is no such batch.
  const SegmentEnd* find(Offset offset) const;

  /// The memory that the batches take beyond their bytes. For small ones it is as much again.
  std::size_t overhead_bytes() const {
    return batches_.capacity() * sizeof(Batch) + unwritten().size() * kAllocationBytes;
  }

  /// Everything before `position` is durable and in the file.
  void drop_before(std::uint64_t position);
  /// The segment was cut off at `position`.
  void drop_from(std::uint64_t position);

 private:
  /// The reference counts of a batch, and the allocator's rounding.
  static constexpr std::size_t kAllocationBytes = 48;

  struct Batch {
    SegmentEnd begin;
    SharedBytes bytes;
  };
  std::span<const Batch> unwritten() const { return std::span(batches_).subspan(written_); }

  std::vector<Batch> batches_;
  std::size_t written_ = 0;  // batches at the front that are in the file; their memory is free
};

}  // namespace walrus::storage
