// Transaction markers, and filters that hide aborted or undecided batches from readers. A marker is Kafka's control
// batch (docs/internals/format/record_batch.md). Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/transaction.h"
#include "storage/record_batch.h"
#include "storage/segment.h"

namespace walrus::storage {

/// What a marker keeps of its transaction's serial number, in the place of Kafka's coordinator epoch.
constexpr std::uint32_t marker_serial(std::uint64_t serial) { return serial & 0x7fff'ffff; }

struct Marker {
  ProducerId producer;
  std::uint16_t epoch = 0;
  bool commit = false;
  std::uint32_t serial = 0;
  std::string_view appendix = {};  ///< follows the fields that Kafka has; clients skip it
};

std::string marker_batch(const Marker& marker, std::int64_t timestamp_ms);
/// Covers these offsets, and has a commit marker of no transaction at the last one. librdkafka moves its position past
/// a marker, but not past an empty batch, and reports an error after several responses with only empty batches.
std::string placeholder_marker_batch(Offset base, Offset end, std::int64_t timestamp_ms);
/// Safe with any bytes. kCorrupt unless the batch is a marker. The appendix is a view into `batch`.
Result<Marker> parse_marker(std::string_view batch);

/// Whether any of the batches is a marker or belongs to a transaction.
bool any_transactional(const Batches& batches);
/// Removes the batches from `limit` on.
void drop_from(Offset limit, Batches& batches);
/// Replaces each aborted batch by an empty one that covers the same offsets.
void empty_aborted(AbortedRanges aborted, Batches& batches);

}  // namespace walrus::storage
