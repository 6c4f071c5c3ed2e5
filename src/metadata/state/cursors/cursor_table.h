// How far the groups and work queues of the text protocol have read each partition.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "metadata/state/draft.h"

namespace walrus::metadata {

Status commit_cursors(Draft& draft, const CommitCursors& command);
/// Counts the groups that limits::kMaxGroups applies to, plus GET's cursor.
std::size_t count_limited_groups(const View& view, const Groups& groups);
/// Creates GET's cursor if it is missing. The cursor never moves back.
void advance_shared_cursor(Draft& draft, const PartitionInfo& partition, Offset offset);
void put_cursor(Draft& draft, const PartitionInfo& partition, const std::string& name, GroupInfo after);
/// REQUIRES: the cursor exists.
void erase_cursor(Draft& draft, const PartitionInfo& partition, const std::string& name);
/// A consumer group has the name in this partition, and no cursor can get it.
bool is_taken_over(const View& view, const PartitionInfo& partition, const std::string& name);
/// Removes all cursors of a partition that is being deleted.
void forget_cursors(Draft& draft, const PartitionInfo& partition);
/// The offset of the cursor that has read furthest, if that offset is past `end`.
std::optional<Offset> cursor_past(const Draft& draft, const PartitionInfo& partition, Offset end);
/// Moves cursors that had not read all trimmed records to the start of the partition.
void advance_groups_to_start(Draft& draft, const PartitionInfo& partition);
/// Records from `end` on were lost, as the topic's fsync policy allows: moves cursors that are past `end` back to
/// `end`.
void rewind_groups_to(Draft& draft, const PartitionInfo& partition, Offset end);
/// Every record from `base` up to `end` was lost: cursors at `base` continue at `end`.
void move_groups_past_loss(Draft& draft, const PartitionInfo& partition, Offset base, Offset end);

void write_cursor(const std::string& name, const GroupInfo& from, Snapshot::Group& to);
Status restore_cursors(Draft& draft, const PartitionInfo& partition, const Snapshot::Topic& from);
/// The first broken invariant; empty when all hold.
std::string broken_cursors(const Draft& draft, const PartitionInfo& partition);

}  // namespace walrus::metadata
