// The commands of compaction. A pass replaces a partition's sealed segments from front to back, one cleaned segment at
// a time. Each state between two commands is a valid partition, so a pass may be given up at any point.
#pragma once

#include <string>

#include "metadata/state/draft.h"

namespace walrus::metadata {

Status begin_cleaning(Draft& draft, Version index, const BeginCleaning& command);
Status take_over_cleaning(Draft& draft, const TakeOverCleaning& command);
Status stage_cleaned(Draft& draft, const StageCleaned& command);
Status swap_cleaned(Draft& draft, const SwapCleaned& command);
Status end_cleaning(Draft& draft, Version index, const EndCleaning& command);

/// Ends the partition's pass, if it has one, because what the pass was planned for has changed.
void cancel_cleaning(PartitionInfo& partition);
/// The partition's own copy of a segment, which may be the staged one. REQUIRES: the partition has it.
SegmentInfo& segment_for_writing(PartitionInfo& partition, SegmentId id);

void write_cleaning(const PartitionInfo& from, Snapshot::Topic& to);
Status restore_cleaning(PartitionInfo& partition, const Snapshot::Topic& from);
/// The first broken invariant; empty when all hold. REQUIRES: broken_segments() has found nothing.
std::string broken_cleaning(const Draft& draft, const PartitionInfo& partition);

}  // namespace walrus::metadata
