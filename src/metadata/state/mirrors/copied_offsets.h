// The offsets of consumer groups and share groups that a mirror copies. A copied offset is marked until a client
// commits here, and only marked ones are replaced.
#pragma once

#include <optional>
#include <string_view>

#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/draft.h"

namespace walrus::metadata {

/// Copies each group separately; the first refusal is reported.
Status copy_offsets(Draft& draft, Version index, MirrorInfo& mirror, const ChangeMirror::CopyOffsets& command);

/// The offset that a group gets here for its offset at the source. Nothing if the mirror must not replace it: a client
/// has committed or has a pending offset in this partition, or the group is a share group here. `group` may be null.
std::optional<Offset> copied_offset(const ConsumerGroup* group, const MirrorProgress& progress, Offset at_source);
/// As copied_offset(), for a share group.
std::optional<Offset> copied_share_offset(const View& view, std::string_view group, const MirrorProgress& progress,
                                          Offset at_source);

/// Marks all offsets in the topic as copied, so that the source's offsets replace them, and lowers them to the ends of
/// the copies. REQUIRES: the topic is mirrored.
void mark_offsets_as_copied(Draft& draft, Version index, const TopicInfo& topic);

}  // namespace walrus::metadata
