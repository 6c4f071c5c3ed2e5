#include "storage/logged_transactions.h"

#include "storage/record_batch.h"
#include "storage/transaction_batch.h"

namespace walrus::storage {

void note_logged_batch(LoggedTransactions& logged, SegmentKey key, std::string_view batch) {
  const auto header = parse_batch_header(batch);
  if (!header || !header->transactional() || header->producer_id < 0) return;
  LoggedTransaction& last = logged[{key, ProducerId(static_cast<std::uint64_t>(header->producer_id))}];
  last.epoch = static_cast<std::uint16_t>(header->producer_epoch);
  last.ends_with_batch = !header->control();
  if (!header->control()) return;
  if (const auto marker = parse_marker(batch)) last.marker_serial = marker->serial;
}

}  // namespace walrus::storage
