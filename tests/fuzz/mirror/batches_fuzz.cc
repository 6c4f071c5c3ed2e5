// The first byte is the offset to copy from, and the rest what a source has sent. Checksums are corrected first.
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/assert.h"
#include "mirror/batch_converter.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace walrus;
  if (size == 0) return 0;
  std::string bytes(reinterpret_cast<const char*>(data + 1), size - 1);
  for (std::size_t at = 0; auto header = storage::parse_batch_header(std::string_view(bytes).substr(at));) {
    if (header->size > bytes.size() - at) break;
    std::string batch = bytes.substr(at, header->size);
    storage::store_batch_header(batch, *header);
    bytes.replace(at, batch.size(), batch);
    at += batch.size();
  }
  kafka::FetchResponse::Partition fetched{.last_stable_offset = INT64_MAX};
  fetched.aborted.emplace().push_back({.producer_id = 1, .first_offset = 0});
  fetched.records.batches.emplace_back(std::move(bytes));
  Offset next(data[0]);
  mirror::BatchConverter converter(fetched, next);
  while (converter.step() > 0) {
  }
  for (const mirror::ConvertedBatch& batch : converter.take_batches()) {
    const auto header = storage::check_batch(batch.bytes);
    WALRUS_ASSERT(header && header->base_offset == next && header->end_offset() == batch.end);
    WALRUS_ASSERT(header->producer_id == -1 && !header->transactional());
    next = batch.end;
  }
  return 0;
}
