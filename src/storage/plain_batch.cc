#include "storage/plain_batch.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/limits.h"
#include "storage/decompress.h"
#include "storage/record_batch.h"

namespace walrus::storage {

/// Owns the bytes of a decompressed batch, and their share of the budget.
class DecompressedBatch {
 public:
  DecompressedBatch(std::string bytes, const DecompressionBudget& budget)
      : bytes_(std::move(bytes)), used_(budget.used_) {
    *used_ += bytes_.size();
  }
  ~DecompressedBatch() { *used_ -= bytes_.size(); }
  DecompressedBatch(const DecompressedBatch&) = delete;
  DecompressedBatch& operator=(const DecompressedBatch&) = delete;

  std::string_view view() const { return bytes_; }
  static bool fits(std::size_t bytes, const DecompressionBudget& budget) {
    return bytes <= kSmall || *budget.used_ <= budget.max_bytes_ / 4 || *budget.used_ + bytes <= budget.max_bytes_;
  }

 private:
  /// A batch up to this size always fits: a reader gets this many bytes of uncompressed batches without any budget.
  static constexpr std::size_t kSmall = limits::kGroupReadBytes;

  const std::string bytes_;
  const std::shared_ptr<std::atomic<std::size_t>> used_;
};

namespace {

bool is_plain(const BatchHeader& header) { return header.codec() == Codec::kNone && !header.control(); }

/// The decompressed records, with space for a batch header before them.
Result<std::string> decompress_records(Codec codec, std::string_view batch, const DecompressionBudget& budget) {
  WALRUS_ASSIGN(const auto decompressor,
                Decompressor::open(codec, batch.substr(kBatchHeaderBytes), Decompressor::Frames::kAny));
  constexpr std::size_t kMaxBufferBytes = kBatchHeaderBytes + limits::kMaxDecompressedBatchBytes + 1;
  constexpr std::size_t kLargeBytes = 4 * limits::kMiB;
  std::string bytes;
  std::size_t used = kBatchHeaderBytes;
  for (std::size_t capacity = std::min(kMaxBufferBytes, 4 * batch.size());;
       capacity = std::min(kMaxBufferBytes, 2 * capacity)) {
    // Each copy needs the memory twice. Pages that are never written take none.
    if (capacity > kLargeBytes) bytes.reserve(kMaxBufferBytes);
    bytes.resize_and_overwrite(capacity, [capacity](char*, std::size_t) { return capacity; });
    WALRUS_ASSIGN(const std::size_t count, decompressor->read({bytes.data() + used, capacity - used}));
    used += count;
    if (!DecompressedBatch::fits(used, budget)) {
      return fail(ErrorCode::kOverloaded, "too many records are being inflated");
    }
    if (used < capacity) break;
  }
  bytes.resize(used);
  if (used <= 2 * kLargeBytes) bytes.shrink_to_fit();
  return bytes;
}

}  // namespace

Result<SharedBytes> plain(const SharedBytes& batch, DecompressionBudget& budget) {
  WALRUS_ASSIGN(BatchHeader header, parse_batch_header(batch.view()));
  if (is_plain(header)) return batch;
  std::string bytes(kBatchHeaderBytes, '\0');
  if (header.control()) {
    header.records = 0;
  } else if (header.records > 0) {
    WALRUS_ASSIGN(bytes, decompress_records(header.codec(), batch.view().substr(0, header.size), budget));
  }
  header.attributes &= ~(kCodecBits | kControlBit);
  store_batch_header(bytes, header);
  auto owner = std::make_shared<const DecompressedBatch>(std::move(bytes), budget);
  const std::string_view view = owner->view();
  return SharedBytes(std::move(owner), view);
}

Result<Batches> plain(Batches batches, DecompressionBudget& budget) {
  for (auto batch = batches.begin(); batch != batches.end(); ++batch) {
    if (const auto header = parse_batch_header(batch->view()); header && is_plain(*header)) continue;
    auto readable = plain(*batch, budget);
    if (!readable && batch != batches.begin()) {  // the next read meets the error, and reports it
      batches.erase(batch, batches.end());
      return batches;
    }
    if (!readable) return fail(readable.error());
    *batch = std::move(*readable);
  }
  return batches;
}

}  // namespace walrus::storage
