#include "kafka/tiered_offsets.h"

#include <algorithm>

#include "metadata/state/backup/backup.h"

namespace walrus::kafka {

Offset earliest_local_offset(const metadata::PartitionInfo& partition) {
  Offset earliest = partition.readable_start();
  if (const auto evicted = partition.segments.evicted(); !evicted.empty()) {
    earliest = std::max(earliest, evicted.back().end);
  }
  // A full disk evicts its own segments, so local ones can lie between evicted ones.
  for (const metadata::SegmentInfo& segment : partition.segments.local()) {
    if (segment.remote() && segment.end > segment.base) earliest = std::max(earliest, segment.end);
  }
  return earliest;
}

std::optional<Offset> earliest_pending_upload_offset(const metadata::View& view,
                                                     const metadata::PartitionInfo& partition) {
  if (!metadata::has_bucket(view) || !partition.topic->effective.remote_storage) return std::nullopt;
  const auto local = partition.segments.local();
  const auto is_pending = [](const metadata::SegmentInfo& segment) { return !segment.evictable() && !segment.lost(); };
  const metadata::SegmentInfo& first = *std::ranges::find_if(local, is_pending);  // the open one is always pending
  return std::max(first.base, partition.readable_start());
}

std::optional<Offset> latest_tiered_offset(const metadata::View& view, const metadata::PartitionInfo& partition) {
  const std::optional<Offset> pending = earliest_pending_upload_offset(view, partition);
  if (!pending || *pending == partition.readable_start()) return std::nullopt;
  return Offset(pending->value() - 1);
}

}  // namespace walrus::kafka
