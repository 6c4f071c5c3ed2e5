#include "storage/segment/batch_search.h"

#include <cstddef>

#include "storage/record_batch.h"
#include "storage/segment/claimed_extent.h"

namespace walrus::storage {

std::optional<OffsetPosition> find_batch_from_behind(std::string_view bytes, std::uint64_t position,
                                                     OffsetPosition later, Offset offset) {
  if (bytes.size() < kBatchHeaderBytes) return std::nullopt;
  for (std::size_t at = bytes.size() - kBatchHeaderBytes + 1; at-- > 0;) {
    const ClaimedExtent claimed(bytes.data() + at);
    if (claimed.bytes < kBatchHeaderBytes || position + at + claimed.bytes != later.position) continue;
    const Offset base(claimed.base);
    if (base >= later.offset || later.offset - base != claimed.offsets) continue;
    later = {base, position + at};
    if (base <= offset) return later;
  }
  return std::nullopt;
}

}  // namespace walrus::storage
