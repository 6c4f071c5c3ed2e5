// Finds a batch of a segment file from behind, where damage before it stops the walk from the index. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "storage/segment/segment_scan.h"

namespace walrus::storage {

/// `bytes` are those of the file from `position` on, and `later` is a known boundary between batches, within them or
/// after them. Returns the start of the batch that has `offset`.
///
/// A header counts only if its batch ends, by position and by offset, where the next one is known to begin. So nothing
/// is found before a damaged header. CRCs are not checked.
std::optional<OffsetPosition> find_batch_from_behind(std::string_view bytes, std::uint64_t position,
                                                     OffsetPosition later, Offset offset);

}  // namespace walrus::storage
