// The records that a mirror's source had when the copy was created. They are older than the segments that hold them
// here, so retention goes by their timestamps. Plain values.
#pragma once

#include <cstdint>
#include <optional>

#include "base/ids.h"
#include "metadata/state/partitions/segments.h"

namespace walrus::metadata {

struct Backlog {
  Offset end;
  Version version = 0;       ///< of the command that created the copy
  std::int64_t time_ms = 0;  ///< at most the time of that command, since 1970
  bool of_walrus = false;    ///< the source is a Walrus cluster

  /// How old the newest record of a sealed segment was at `version`; nothing if it is not known.
  std::optional<std::uint64_t> age_of(const SegmentInfo& segment, std::uint64_t retention_ms) const {
    if (segment.end > end || segment.latest_ms <= 0 || segment.latest_ms > time_ms) return std::nullopt;
    const auto age = static_cast<std::uint64_t>(time_ms - segment.latest_ms);
    // Walrus keeps no record for twice its retention, so that timestamp is not the time of the write.
    return of_walrus && age / 2 > retention_ms ? std::nullopt : std::optional(age);
  }
};

}  // namespace walrus::metadata
