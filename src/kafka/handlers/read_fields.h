// Converts the fields that Fetch, ListOffsets and OffsetForLeaderEpoch have in common. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>

#include "base/ids.h"
#include "base/transaction.h"

namespace walrus::kafka {

inline std::int64_t number(Offset offset) { return static_cast<std::int64_t>(offset.value()); }
inline std::int32_t number(SegmentId segment) { return static_cast<std::int32_t>(segment.value()); }

inline std::optional<SegmentId> epoch_from(std::int32_t epoch) {
  return epoch < 0 ? std::nullopt : std::optional(SegmentId(static_cast<std::uint64_t>(epoch)));
}

inline Isolation isolation_from(std::int8_t level) {
  return level == 1 ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
}

}  // namespace walrus::kafka
