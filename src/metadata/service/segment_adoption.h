// Gives a single node's metadata the segments back that it has lost with entries of its Raft log. Pure; any thread.
#pragma once

#include <cstdint>
#include <map>

#include "base/ids.h"
#include "metadata.pb.h"

namespace walrus::metadata {

/// The intact batches at the beginning of a segment's file.
struct SegmentContent {
  Offset base;
  Offset end;
  std::uint64_t hash = 0;
  std::uint64_t bytes = 0;
};

/// The segment files of one partition, without empty and cleaned segments.
using SegmentContents = std::map<SegmentId, SegmentContent>;

/// Continues the partition after its last segment, up to the last file, or to a file that overlaps the previous file. A
/// segment whose file ends before the next one begins counts as lost. The epochs of the new segments end at `version`.
/// REQUIRES: the partition has no epoch within a million of `version`.
void adopt_segments(Snapshot::Topic& partition, const SegmentContents& files, NodeId self, std::uint64_t version);

}  // namespace walrus::metadata
