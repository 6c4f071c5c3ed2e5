// A scan of all partitions that lets its loop do other work meanwhile. In one piece, it would stall the loop for about
// a microsecond for each partition. Loop thread only.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>

#include "io/flow.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

inline constexpr std::size_t kScannedSegmentsPerTurn = 1'000;
/// Without a pause, each step of a request would wait for another turn of the scan.
inline constexpr auto kScanPause = std::chrono::milliseconds(1);

/// Visits each partition of `view` once. With few segments, it ends within the call.
inline io::Flow<> scan_partitions(io::Loop& loop, ViewPtr view, std::function<void(const PartitionInfo&)> visit) {
  std::size_t segments = 0;
  for (const View::Bucket& bucket : view->buckets()) {
    if (segments >= kScannedSegmentsPerTurn) {
      co_await io::delay(loop, kScanPause);
      segments = 0;
    }
    for (const auto& [name, partition] : bucket.partitions) {
      visit(*partition);
      segments += partition->segments.size();
    }
  }
}

}  // namespace walrus::metadata
