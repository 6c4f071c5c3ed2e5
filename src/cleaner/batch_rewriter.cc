#include "cleaner/batch_rewriter.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "base/planted_bug.h"
#include "storage/compress.h"
#include "storage/transaction_batch.h"

namespace walrus::cleaner {
namespace {

constexpr std::uint64_t kMaxBatchOffsets = std::numeric_limits<std::int32_t>::max();
constexpr std::int64_t kNoTimestamp = -1;
/// What longer offset deltas usually add to a record at most.
constexpr std::size_t kMaxRecordGrowth = 2;

SharedBytes with_header(std::string batch, storage::BatchHeader header) {
  storage::store_batch_header(batch, header);
  return SharedBytes(std::move(batch));
}

/// For a batch of which nothing is removed: its records need not be compressed again.
SharedBytes without_producer(const SharedBytes& batch, storage::BatchHeader header) {
  header.attributes &= storage::kCodecBits | storage::kLogAppendTimeBit;
  header.producer_id = -1;
  header.producer_epoch = -1;
  header.base_sequence = -1;
  return with_header(std::string(batch.view()), header);
}

}  // namespace

Result<std::size_t> BatchRewriter::add(const SharedBytes& batch, storage::Batches& to) {
  WALRUS_ASSIGN(const storage::BatchHeader stored, storage::parse_batch_header(batch.view()));
  if (filter_.keeps_marker(stored)) {
    cover_until(stored.base_offset, to);
    end_ = stored.end_offset();
    to.emplace_back(storage::placeholder_marker_batch(stored.base_offset, end_, stored.max_timestamp_ms));
    return batch.size();
  }
  WALRUS_ASSIGN(SharedBytes plain, storage::plain(batch, budget_));
  const std::size_t plain_bytes = plain.size();
  // Growing would copy a large batch, and need its memory twice.
  if (plain_bytes > limits::kMaxBatchBytes) builder_.expect(plain_bytes + stored.records * kMaxRecordGrowth);
  const bool with_producer = filter_.keeps_producer(stored);
  if (with_producer || stored.end_offset() - end_ > kMaxBatchOffsets) cover_until(stored.base_offset, to);
  const Offset base = end_;
  const auto leave_out_until = [&](Offset offset) {
    builder_.leave_out(static_cast<std::uint32_t>(offset - base) - builder_.offsets());
  };
  storage::BatchReader reader(plain.view());
  for (;;) {
    WALRUS_ASSIGN(const auto record, reader.next());
    if (!record) break;
    if (!filter_.keeps(*record)) {
      ++removed_;
      continue;
    }
    if (!planted(PlantedBug::kCleanerClosesGaps)) leave_out_until(record->offset);
    builder_.add(*record);
  }
  if (with_producer) leave_out_until(stored.end_offset());
  plain = {};  // it may have 32 MiB, as may the new batch and the buffer for its compression
  if (builder_.empty()) return plain_bytes;
  end_ += builder_.offsets();
  if (builder_.records() == stored.records && base == stored.base_offset && end_ == stored.end_offset()) {
    builder_.clear();
    // A copy, since the stored batch shares its memory with all that were read together with it.
    to.push_back(with_producer || stored.producer_id < 0 ? SharedBytes::copy_of(batch.view())
                                                         : without_producer(batch, stored));
  } else {
    WALRUS_ASSIGN(to.emplace_back(), finish(stored, base, with_producer));
  }
  return plain_bytes;
}

Result<SharedBytes> BatchRewriter::finish(const storage::BatchHeader& stored, Offset base, bool with_producer) {
  if (with_producer) builder_.set_producer(stored.producer_id, stored.producer_epoch, stored.base_sequence);
  std::string plain = builder_.finish(base);
  WALRUS_ASSIGN(storage::BatchHeader header, storage::parse_batch_header(plain));
  header.attributes = stored.attributes & storage::kLogAppendTimeBit;
  if (header.records == 0) header.first_timestamp_ms = header.max_timestamp_ms = kNoTimestamp;
  const std::string_view records = std::string_view(plain).substr(storage::kBatchHeaderBytes);
  // Longer offset deltas can make the records larger than a reader would decompress.
  if (stored.codec() == storage::Codec::kNone || records.empty() ||
      records.size() > limits::kMaxDecompressedBatchBytes) {
    if (plain.capacity() > 2 * plain.size() + limits::kMaxBatchBytes / 16) plain.shrink_to_fit();
    return with_header(std::move(plain), header);
  }
  std::string compressed(storage::kBatchHeaderBytes, '\0');
  WALRUS_TRY(storage::compress(stored.codec(), records, compressed));
  compressed.shrink_to_fit();  // the store counts the batch's size, and may keep it in memory for long
  header.attributes |= stored.attributes & storage::kCodecBits;
  return with_header(std::move(compressed), header);
}

void BatchRewriter::cover_until(Offset end, storage::Batches& to) {
  while (end_ < end) {
    const std::uint64_t offsets = std::min(end - end_, kMaxBatchOffsets);
    to.push_back(with_header(std::string(storage::kBatchHeaderBytes, '\0'),
                             {.base_offset = end_,
                              .last_offset_delta = static_cast<std::uint32_t>(offsets - 1),
                              .first_timestamp_ms = kNoTimestamp,
                              .max_timestamp_ms = kNoTimestamp}));
    end_ += offsets;
  }
}

}  // namespace walrus::cleaner
