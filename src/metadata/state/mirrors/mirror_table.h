// Mirrors: their configs, the progress of their partitions, the offsets that they copy, and promotion.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/draft.h"
#include "raft/state_machine.h"

namespace walrus::metadata {

Status change_mirror(Draft& draft, Version index, const ChangeMirror& command);

/// Whether the command may give the topic its new partitions.
Status check_mirrored(const Draft& draft, const TopicInfo& topic, const SetPartitions& command);
/// The partition has just been created for the mirror. `position`: among the new ones of `mirrored`.
void add_mirrored(Draft& draft, const PartitionInfo& partition, const MirroredPartitions& mirrored, int position);
/// The partition is about to be deleted.
void forget_mirrored(Draft& draft, const PartitionInfo& partition);

/// What a group gets here for its offset at the source. Nothing if the group is its own in this partition. `group` may
/// be null.
std::optional<Offset> copied_offset(const ConsumerGroup* group, const MirrorProgress& progress, Offset at_source);

/// `draft` outlives the steps.
raft::SnapshotSteps write_mirrors(const Draft& draft);
raft::SnapshotSteps write_promotions(const Draft& draft);
/// REQUIRES: the topics are restored.
Status restore_mirrors(Draft& draft, const Snapshot& from);
/// Empty unless the partition names a mirror that does not have it.
std::string broken_mirror(const Draft& draft, const PartitionInfo& partition);

}  // namespace walrus::metadata
