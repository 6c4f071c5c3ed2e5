// Decides whether an unsealed segment may lack records although its file looks intact. Loop thread only.
#pragma once

#include <fmt/core.h>

#include <cstdint>
#include <string>

#include "storage/layout.h"
#include "storage/segment/segment_file.h"

namespace walrus::storage {

/// The segment was open when a WAL lost groups, which may have held any of its records.
inline bool was_open_at_loss(const SegmentContext& context, SegmentKey key) {
  const EngineOptions& options = context.options;
  return options.fenced && context.promises.has_lost_records() && !options.is_newer_than_loss(key) &&
         !options.has_recorded_end(key);
}

/// Says why records after `end`, the end of the segment's file, are or may be missing; empty if none is.
inline std::string find_lost_records(const SegmentContext& context, SegmentKey key, OffsetPosition end) {
  const std::uint64_t synced = context.lengths.of(key);
  if (end.position < synced && !context.options.has_recorded_end(key)) {
    return fmt::format("{}, from offset {}: {} of {} synced bytes are left",
                       layout::segment_log(context.directory, key), end.offset, end.position, synced);
  }
  if (!was_open_at_loss(context, key)) return {};
  return fmt::format("from offset {}: lost groups of the log may have held more records", end.offset);
}

}  // namespace walrus::storage
