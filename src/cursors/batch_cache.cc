#include "cursors/batch_cache.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "base/limits.h"
#include "base/memory_pools.h"
#include "cursors/record_run.h"

namespace walrus::cursors {

namespace {
std::atomic<std::size_t> max_kept_bytes = kLargestMemory.cursor_caches;
std::atomic<std::size_t> kept_bytes = 0;
}  // namespace

void BatchCache::limit_all(std::size_t bytes) { max_kept_bytes = bytes; }
std::size_t BatchCache::bytes_of_all() { return kept_bytes; }

void BatchCache::keep(const storage::Batches& batches, Offset next) {
  if (batches.empty()) return;
  const auto first = storage::parse_batch_header(batches.front().view());
  const auto last = storage::parse_batch_header(batches.back().view());
  if (!first || !last || last->end_offset() <= next) return;
  clear();
  const std::size_t bytes = total_size(batches);
  if (kept_bytes + bytes > max_kept_bytes) return;
  bytes_ = bytes;
  kept_bytes += bytes;
  batches_ = batches;
  begin_ = first->base_offset;
  end_ = last->end_offset();
  used_ = true;
}

std::optional<SharedBytes> BatchCache::take(Offset first, std::uint64_t max_records, std::size_t max_bytes) {
  // There may be records between `first` and begin_. Returning a cached record would skip them.
  if (first < begin_ || first >= end_) return std::nullopt;
  const bool any_read_ends_here = batches_.back().size() >= limits::kGroupReadBytes;
  if (max_records > end_ - first && !any_read_ends_here) return std::nullopt;
  if (first < next_) {  // a record that failed is delivered again
    at_ = 0;
    reader_.reset();
  }
  used_ = true;
  storage::BatchBuilder builder;
  Offset base;
  std::size_t bytes = 0;
  while (builder.records() < max_records && bytes < max_bytes && at_ < batches_.size()) {
    if (!reader_) reader_.emplace(batches_[at_].view());
    const storage::BatchReader before = *reader_;
    const auto record = reader_->next();
    if (!record) {  // the next read meets the error, and reports it
      clear();
      return std::nullopt;
    }
    if (!*record) {
      reader_.reset();
      ++at_;
      continue;
    }
    const storage::RecordView& view = **record;
    if (view.offset < first) continue;
    if (builder.empty()) base = view.offset;
    bytes += counted_bytes(view);
    const bool consecutive = view.offset == base + builder.records();
    if (!consecutive || (bytes > max_bytes && !builder.empty())) {
      reader_ = before;
      break;
    }
    builder.add(view);
    next_ = view.offset + 1;
  }
  if (next_ >= end_ || builder.empty()) clear();
  if (builder.empty()) return std::nullopt;
  return builder.finish_shared(base);
}

storage::Batches BatchCache::from(Offset first) {
  if (first < begin_ || first >= end_) return {};
  used_ = true;
  const auto ends_before = [first](const SharedBytes& batch) {
    const auto header = storage::parse_batch_header(batch.view());
    return header && header->end_offset() <= first;
  };
  return {std::ranges::partition_point(batches_, ends_before), batches_.end()};
}

void BatchCache::clear() {
  kept_bytes -= std::exchange(bytes_, 0);
  batches_.clear();
  at_ = 0;
  reader_.reset();
  next_ = begin_ = end_ = Offset();
  used_ = false;
}

void BatchCache::drop_idle() {
  if (!std::exchange(used_, false)) clear();
}

}  // namespace walrus::cursors
