// Mirrors: their configs, the progress of their partitions, and the ACLs that they copy.
#pragma once

#include <cstdint>
#include <string>

#include "metadata/state/draft.h"
#include "raft/state_machine.h"

namespace walrus::metadata {

Status change_mirror(Draft& draft, Version index, const ChangeMirror& command);

/// Whether the command may give the topic its new partitions.
Status check_mirrored(const Draft& draft, const TopicInfo& topic, const SetPartitions& command);
/// The partition has just been created for the mirror. `position`: its index among the new partitions of `mirrored`.
void add_mirrored(Draft& draft, const PartitionInfo& partition, const MirroredPartitions& mirrored, int position);
/// The partition is about to be deleted.
void forget_mirrored(Draft& draft, const PartitionInfo& partition);

// For the other files of this folder.
MirrorInfo& mirror_for_writing(Draft& draft, const std::string& name);
void put_progress(MirrorInfo& mirror, MirrorProgress progress);
/// The mirrored topic becomes an ordinary one.
void release_topic(Draft& draft, Version index, MirrorInfo& mirror, const TopicInfo& before);

/// `draft` outlives the steps.
raft::SnapshotSteps write_mirrors(const Draft& draft);
/// REQUIRES: the topics are restored.
Status restore_mirrors(Draft& draft, const Snapshot& from);
/// Empty unless the partition names a mirror that does not have it.
std::string broken_mirror(const Draft& draft, const PartitionInfo& partition);

}  // namespace walrus::metadata
