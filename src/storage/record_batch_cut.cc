// Takes a part out of a record batch.
#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "storage/record_batch.h"

namespace walrus::storage {

Result<SharedBytes> cut(const SharedBytes& batch, Offset first, Offset next) {
  BatchReader reader(batch.view());
  const BatchHeader& header = reader.header();
  first = std::max(first, header.base_offset);
  next = std::min(next, header.end_offset());
  if (header.size == 0 || first >= next) return fail(ErrorCode::kCorrupt, "batch: none of these offsets is in it");
  if (first == header.base_offset && next == header.end_offset()) return batch;
  BatchBuilder builder;
  while (true) {
    WALRUS_ASSIGN(const auto record, reader.next());
    if (!record || record->offset >= next) break;
    if (record->offset < first) continue;
    builder.leave_out(static_cast<std::uint32_t>(record->offset - first) - builder.offsets());
    builder.add(*record);
  }
  builder.leave_out(static_cast<std::uint32_t>(next - first) - builder.offsets());
  if (!header.log_append_time()) return builder.finish_shared(first);
  std::string part = builder.finish(first);
  set_append_time(part, header.max_timestamp_ms);
  return SharedBytes(std::move(part));
}

}  // namespace walrus::storage
