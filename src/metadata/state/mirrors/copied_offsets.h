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
/// the copies. Offsets in open transactions are only lowered. REQUIRES: the topic is mirrored.
void mark_offsets_as_copied(Draft& draft, Version index, const TopicInfo& topic);

/// The record of the reversal that has made the topic a copy. Null if there is none, or the topic was promoted since.
PromotionPtr find_finished_reversal(const View& view, const TopicInfo& topic);

/// The position was here before its topic was reversed, and the source has not replaced it. So if the source lacks it,
/// that is no deletion.
bool is_from_before_reversal(const View& view, const ConsumerPosition& position);

/// The cut of a reversal, if the position may follow a record that the reversal has set aside. The source has other
/// records at those offsets, which the group would skip. Without a leader epoch only the last such reversal counts.
std::optional<Offset> cut_before(const View& view, const PartitionInfo& partition, const ConsumerPosition& position);

/// Moves a client's commit back to the cut, if its leader epoch shows that it follows a record that was set aside.
void lower_to_cut(const View& view, const PartitionInfo& partition, ConsumerPosition& position);

}  // namespace walrus::metadata
