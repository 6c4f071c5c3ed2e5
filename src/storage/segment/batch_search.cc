#include "storage/segment/batch_search.h"

#include <cstddef>

#include "base/bytes.h"
#include "storage/record_batch.h"

namespace walrus::storage {

std::optional<OffsetPosition> find_batch_from_behind(std::string_view bytes, std::uint64_t position,
                                                     OffsetPosition later, Offset offset) {
  constexpr std::size_t kLengthAt = 8;
  constexpr std::size_t kLengthEndsAt = 12;
  constexpr std::size_t kLastOffsetDeltaAt = 23;
  if (bytes.size() < kBatchHeaderBytes) return std::nullopt;
  for (std::size_t at = bytes.size() - kBatchHeaderBytes + 1; at-- > 0;) {
    const char* const header = bytes.data() + at;
    const std::uint64_t size = kLengthEndsAt + load_big<std::uint32_t>(header + kLengthAt);
    if (size < kBatchHeaderBytes || position + at + size != later.position) continue;
    const Offset base(load_big<std::uint64_t>(header));
    const auto last_offset_delta = load_big<std::uint32_t>(header + kLastOffsetDeltaAt);
    if (base >= later.offset || later.offset - base - 1 != last_offset_delta) continue;
    later = {base, position + at};
    if (base <= offset) return later;
  }
  return std::nullopt;
}

}  // namespace walrus::storage
