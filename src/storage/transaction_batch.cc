#include "storage/transaction_batch.h"

#include <algorithm>
#include <utility>

namespace walrus::storage {
namespace {

constexpr std::size_t kMarkerKeyBytes = 4;    // version, type
constexpr std::size_t kMarkerValueBytes = 6;  // version, coordinator epoch
constexpr std::size_t kMarkerVersionBytes = 2;

void add_marker_record(BatchBuilder& builder, const Marker& marker, std::int64_t timestamp_ms) {
  std::string key(kMarkerKeyBytes, '\0');
  store_big(key.data() + kMarkerVersionBytes, static_cast<std::uint16_t>(marker.commit));
  std::string value(kMarkerValueBytes, '\0');
  store_big(value.data() + kMarkerVersionBytes, marker.serial);
  value += marker.appendix;
  builder.add(key, value, {}, timestamp_ms);
}

std::string with_attributes(std::string batch, std::uint16_t attributes) {
  BatchHeader header = *parse_batch_header(batch);
  header.attributes = attributes;
  store_batch_header(batch, header);
  return batch;
}

}  // namespace

std::string marker_batch(const Marker& marker, std::int64_t timestamp_ms) {
  BatchBuilder builder;
  add_marker_record(builder, marker, timestamp_ms);
  builder.set_producer(static_cast<std::int64_t>(marker.producer.value()), static_cast<std::int16_t>(marker.epoch), -1);
  return with_attributes(builder.finish(Offset(0)), kTransactionalBit | kControlBit);
}

std::string placeholder_marker_batch(Offset base, Offset end, std::int64_t timestamp_ms) {
  BatchBuilder builder;
  builder.leave_out(static_cast<std::uint32_t>(end - base - 1));
  add_marker_record(builder, {.commit = true}, timestamp_ms);
  return with_attributes(builder.finish(base), kControlBit);
}

Result<Marker> parse_marker(std::string_view batch) {
  BatchReader reader(batch);
  const BatchHeader header = reader.header();
  reader.include_control_records();
  const auto record = reader.next();
  const bool is_marker = header.control() && header.producer_id >= 0 && record && *record &&
                         (*record)->key.value_or("").size() == kMarkerKeyBytes &&
                         (*record)->value.size() >= kMarkerValueBytes;
  if (!is_marker) return fail(ErrorCode::kCorrupt, "not the marker of a transaction");
  return Marker{.producer = ProducerId(static_cast<std::uint64_t>(header.producer_id)),
                .epoch = static_cast<std::uint16_t>(header.producer_epoch),
                .commit = load_big<std::uint16_t>((*record)->key->data() + kMarkerVersionBytes) == 1,
                .serial = load_big<std::uint32_t>((*record)->value.data() + kMarkerVersionBytes),
                .appendix = (*record)->value.substr(kMarkerValueBytes)};
}

bool any_transactional(const Batches& batches) {
  constexpr std::size_t kAttributesPosition = 21;
  return std::ranges::any_of(batches, [](const SharedBytes& batch) {
    return batch.size() >= kBatchHeaderBytes &&
           (load_big<std::uint16_t>(batch.view().data() + kAttributesPosition) & kTransactionalBit) != 0;
  });
}

void drop_from(Offset limit, Batches& batches) {
  std::erase_if(batches, [limit](const SharedBytes& batch) {
    const auto header = parse_batch_header(batch.view());
    return header && header->base_offset >= limit;
  });
}

void empty_aborted(AbortedRanges aborted, Batches& batches) {
  if (aborted.empty()) return;
  std::ranges::sort(aborted);  // the ranges of one producer do not overlap
  for (SharedBytes& batch : batches) {
    auto header = parse_batch_header(batch.view());
    if (!header || !header->transactional() || header->control()) continue;
    const ProducerId producer(static_cast<std::uint64_t>(header->producer_id));
    const auto range =
        std::ranges::lower_bound(aborted, std::pair(producer, header->base_offset), {},
                                 [](const AbortedRange& one) { return std::pair(one.producer, one.marker); });
    if (range == aborted.end() || range->producer != producer || range->first > header->base_offset) continue;
    header->records = 0;
    header->attributes &= ~kCodecBits;
    std::string empty(kBatchHeaderBytes, '\0');
    store_batch_header(empty, *header);
    batch = SharedBytes(std::move(empty));
  }
}

}  // namespace walrus::storage
