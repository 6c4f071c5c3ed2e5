#include "cleaner/record_filter.h"

#include <algorithm>

#include "base/code_probe.h"
#include "base/planted_bug.h"

namespace walrus::cleaner {

/// Includes the last offset of the previous pass.
Offset RecordFilter::learn_from() const {
  return std::min(Offset(std::max<std::uint64_t>(bounds_.dirty_from.value(), 1) - 1), bounds_.producers_from);
}

Result<std::size_t> RecordFilter::learn(const SharedBytes& batch, storage::DecompressionBudget& budget) {
  WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
  if (may_be_retried(header)) note_producer(header);
  if (header.end_offset() < mapped_end_) return storage::kBatchHeaderBytes;
  WALRUS_ASSIGN(const SharedBytes plain, storage::plain(batch, budget));  // a marker has no record then
  storage::BatchReader reader(plain.view());
  for (;;) {
    WALRUS_ASSIGN(const auto record, reader.next());
    if (!record) break;
    if (!record->key) continue;
    // A tombstone that was at the last offset may have outlived its expiry, and so needs another one.
    const bool was_last = record->offset + 1 == bounds_.dirty_from && !is_last(record->offset);
    if (was_last && record->null_value && keeps(*record)) found_tombstones_ = true;
    if (record->offset < mapped_end_) continue;
    if (!keys_.put(*record->key, record->offset) && !planted(PlantedBug::kFullKeyMapIsIgnored)) {
      code_probe<"the key map of a pass is full">();
      full_ = true;
      mapped_end_ = record->offset;
      return plain.size();
    }
    found_tombstones_ = found_tombstones_ || record->null_value;
  }
  mapped_end_ = header.end_offset();
  return plain.size();
}

bool RecordFilter::keeps(const storage::RecordView& record) const {
  if (!record.key || is_last(record.offset)) return true;
  if (record.offset >= mapped_end_) return !planted(PlantedBug::kUnmappedRecordsGo);
  const bool expired = record.offset < bounds_.tombstones_before || planted(PlantedBug::kTombstoneGoesAtOnce);
  return !(record.null_value && expired) && !keys_.has_newer(*record.key, record.offset);
}

/// Only finished transactions are cleaned, and a retried batch of a finished transaction is refused anyway.
bool RecordFilter::may_be_retried(const storage::BatchHeader& batch) const {
  return batch.base_offset >= bounds_.producers_from && !batch.transactional() && storage::producer_of(batch);
}

/// A producer for which the table has no space keeps the headers of all its batches.
void RecordFilter::note_producer(const storage::BatchHeader& batch) {
  if (last_batches_.size() >= limits::kMaxKafkaProducers && !last_batches_.contains(batch.producer_id)) return;
  auto& last = last_batches_[batch.producer_id];
  std::shift_left(last.begin(), last.end(), 1);
  last.back() = batch.base_offset;
}

bool RecordFilter::keeps_producer(const storage::BatchHeader& batch) const {
  if (!may_be_retried(batch) || planted(PlantedBug::kCleanerForgetsProducers)) return false;
  const auto last = last_batches_.find(batch.producer_id);
  return last == last_batches_.end() || batch.base_offset >= last->second.front();
}

}  // namespace walrus::cleaner
