// Scans of all partitions or groups that let their loop do other work meanwhile. In one piece, a scan would stall the
// loop for about a microsecond for each entry. Loop thread only.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>

#include "io/flow.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

inline constexpr std::size_t kScannedEntriesPerTurn = 1'000;
/// Without a pause, each step of a request would wait for another turn of the scan.
inline constexpr auto kScanPause = std::chrono::milliseconds(1);

/// Calls `visit(i)` for each i below `count`. `visit` returns how many entries it has looked at, and the result is
/// their sum. With few entries, the scan ends within the call.
inline io::Flow<std::size_t> scan_in_steps(io::Loop& loop, std::size_t count,
                                           std::function<std::size_t(std::size_t)> visit) {
  std::size_t entries = 0;
  for (std::size_t i = 0, paused_at = 0; i < count; ++i) {
    if (entries - paused_at >= kScannedEntriesPerTurn) {
      co_await io::delay(loop, kScanPause);
      paused_at = entries;
    }
    entries += visit(i);
  }
  co_return entries;
}

/// Visits each partition of `view` once. `visit` may read its local segments (SegmentList::local()).
inline io::Flow<> scan_partitions(io::Loop& loop, ViewPtr view, std::function<void(const PartitionInfo&)> visit) {
  co_await scan_in_steps(loop, View::kStripes, [&](std::size_t stripe) {
    std::size_t segments = 0;
    for (const auto& [name, partition] : view->stripe(stripe).partitions) {
      visit(*partition);
      segments += partition->segments.local().size();
    }
    return segments;
  });
}

}  // namespace walrus::metadata
