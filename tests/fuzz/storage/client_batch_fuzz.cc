// Any bytes may come as a batch from a client. What the check accepts is read whole: as a plain batch, with as many
// records as it says. The input is a codec and the bytes after a batch's header; the harness adds a right CRC.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/assert.h"
#include "storage/checked_batch.h"
#include "storage/plain_batch.h"

namespace storage = walrus::storage;

namespace {

void read_whole(const storage::CheckedBatch& checked) {
  storage::DecompressionBudget budget;
  const auto readable = storage::plain(walrus::SharedBytes(checked.bytes()), budget);
  WALRUS_ASSERT(readable && storage::check_batch(readable->view()));
  storage::BatchReader reader(readable->view());
  std::int64_t latest_ms = checked.header().max_timestamp_ms;
  bool found = false;
  for (std::uint32_t i = 0; i < checked.header().records; ++i) {
    const auto record = reader.next();
    WALRUS_ASSERT(record && *record && (*record)->offset == walrus::Offset(i));
    WALRUS_ASSERT((*record)->timestamp_ms <= latest_ms);
    found = found || (*record)->timestamp_ms == latest_ms;
  }
  WALRUS_ASSERT(found && reader.next().value() == std::nullopt);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 2) return 0;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  storage::BatchHeader header{
      .base_offset = {}, .attributes = static_cast<std::uint16_t>(data[0] % 6), .records = data[1]};
  header.last_offset_delta = std::max(header.records, 1u) - 1;
  std::string batch(storage::kBatchHeaderBytes, '\0');
  batch += input.substr(2);
  storage::store_batch_header(batch, header);
  if (const auto checked = storage::CheckedBatch::check(batch, {})) read_whole(*checked);
  storage::InvalidRecords invalid{.max_count = 100};
  std::uint64_t budget = UINT64_MAX;
  const bool valid =
      storage::CheckedBatch::check(batch, {.needs_keys = true, .latest_ms = 0}, budget, &invalid).has_value();
  WALRUS_ASSERT(invalid.listed.size() <= (valid ? 0 : std::min<std::size_t>(header.records, invalid.max_count)));
  return 0;
}
