#include "storage/segment/segment_tail.h"

#include <algorithm>

#include "base/assert.h"
#include "base/limits.h"

namespace walrus::storage {

Batches SegmentTail::read(Offset from, Offset limit, std::size_t max_bytes) const {
  const auto there = unwritten();
  auto next = std::ranges::upper_bound(there, from, {}, [](const Batch& batch) { return batch.begin.location.offset; });
  WALRUS_ASSERT(next != there.begin());
  Batches batches;
  std::size_t bytes = 0;
  for (--next; next != there.end() && next->begin.location.offset < limit; ++next) {
    if (!batches.empty() && bytes + next->bytes.size() > max_bytes) break;
    batches.push_back(next->bytes);
    bytes += next->bytes.size();
  }
  return batches;
}

Batches SegmentTail::next_to_write(std::uint64_t from, std::uint64_t to) const {
  const auto there = unwritten();
  const std::span all(
      std::ranges::lower_bound(there, from, {}, [](const Batch& batch) { return batch.begin.location.position; }),
      there.end());
  std::size_t count = 0;
  std::uint64_t bytes = 0;
  for (; count < all.size(); ++count) {
    const Batch& batch = all[count];
    if (batch.begin.location.position + batch.bytes.size() > to) break;
    if (count > 0 && bytes + batch.bytes.size() > limits::kSegmentReadBytes) break;
    bytes += batch.bytes.size();
  }
  Batches batches;
  batches.reserve(count);
  for (const Batch& batch : all.first(count)) batches.push_back(batch.bytes);
  return batches;
}

const SegmentEnd* SegmentTail::find(Offset offset) const {
  const auto there = unwritten();
  const auto found =
      std::ranges::lower_bound(there, offset, {}, [](const Batch& batch) { return batch.begin.location.offset; });
  return found != there.end() && found->begin.location.offset == offset ? &found->begin : nullptr;
}

void SegmentTail::drop_before(std::uint64_t position) {
  while (written_ < batches_.size() && batches_[written_].begin.location.position < position) {
    batches_[written_++].bytes = {};
  }
  // Erases only when at least half of the batches are written, so that moving the rest costs amortized constant time.
  if (written_ * 2 < batches_.size()) return;
  batches_.erase(batches_.begin(), batches_.begin() + static_cast<std::ptrdiff_t>(written_));
  written_ = 0;
  if (batches_.empty()) batches_.shrink_to_fit();
}

void SegmentTail::drop_from(std::uint64_t position) {
  while (batches_.size() > written_ && batches_.back().begin.location.position >= position) batches_.pop_back();
}

}  // namespace walrus::storage
