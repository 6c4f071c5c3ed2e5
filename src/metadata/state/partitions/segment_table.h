// The chain of segments of each partition: a segment gets one end, once (I2), and the next one starts there (I6, I7).
#pragma once

#include <string>
#include <vector>

#include "metadata/state/draft.h"

namespace walrus::metadata {

Status seal_and_open(Draft& draft, Version index, const SealAndOpen& command);
Status begin_seal(Draft& draft, Version index, const BeginSeal& command);
Status complete_seal_and_open(Draft& draft, Version index, const CompleteSealAndOpen& command);
Status trim_topic(Draft& draft, const TrimTopic& command);
Status fence_topic(Draft& draft, const FenceTopic& command);
/// The first segment of a new partition. Its leader is the least loaded of the nodes that lead the fewest partitions
/// of its topic. `led_in_topic` counts those, and gets the new one.
Result<SegmentInfo> first_segment(const Draft& draft, Version index, std::uint32_t wanted, SegmentsLed& led_in_topic);

/// The open segment that follows the partition's last one.
Result<SegmentInfo> next_segment(const Draft& draft, Version index, const PartitionInfo& partition, Offset base,
                                 const std::vector<NodeId>& avoid = {});
void write_segment(const SegmentInfo& segment, Snapshot::Segment& written);
Result<SegmentInfo> read_segment(const Snapshot::Segment& from);
Result<SegmentList> restore_segments(Draft& draft, const Snapshot::Topic& from);
/// The first broken invariant; empty when all hold.
std::string broken_segments(const Draft& draft, const PartitionInfo& partition);

}  // namespace walrus::metadata
