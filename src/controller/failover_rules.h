// The decisions of failover.h: the next step after an attempt to find the end of a segment has failed, and the replicas
// that must be cut at the end of their sealed segment. Pure functions.
#pragma once

#include <cstdint>

#include "base/error.h"
#include "io/loop.h"
#include "metadata/state/partitions/segments.h"

namespace walrus::controller {

/// Whether another node should find the end of the segment. `attempts`: this node's attempts since it was named the
/// recoverer. `hand_overs`: how often this node has handed the segment over before.
bool should_hand_over(ErrorCode failure, std::uint64_t attempts, unsigned hand_overs);

/// The pause before a hand-over. Without it, when no replica is usable, the nodes would pass the segment around as fast
/// as Raft allows.
io::Duration hand_over_delay(unsigned hand_overs);

/// The pause before the next attempt.
io::Duration retry_delay(std::uint64_t attempts);

/// Whether this node's replica of a sealed segment may still have records past the end. `earlier`: the segment in the
/// view before, null when there is none. `newest`: the partition's last segment. `cut_begun`: this node has begun to
/// cut the replica, before a restart perhaps.
bool needs_cut(const metadata::SegmentInfo& segment, const metadata::SegmentInfo* earlier, SegmentId newest,
               bool cut_begun);

}  // namespace walrus::controller
