// The consumer groups of Kafka clients as the text protocol sees them: CURSORS lists them beside its own groups, SEEK
// moves one, and FORGET deletes its position in the partition, while it has no members. Only Kafka clients read with
// them.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "cursors/group_call.h"
#include "metadata/metadata_client.h"
#include "metadata/state/consumer_groups/inactivity.h"
#include "metadata/state/view.h"

namespace walrus::cursors {

/// A row for each consumer group that reads the partition, which has records up to `end`. It replaces the row of an
/// inherited cursor.
void add_kafka_groups(const metadata::View& view, PartitionId partition, Offset end, GroupList& rows,
                      metadata::Inactivity inactivity = {});

/// If the row's group is a work queue, adds its type, and the members and inactivity of its share group.
void add_queue_type(const metadata::View& view, const metadata::PartitionInfo& partition,
                    metadata::Inactivity inactivity, GroupRow& row);

/// The call names a consumer group that reads any partition of this partition's topic.
bool is_for_kafka_group(const metadata::View& view, PartitionId partition, const GroupCall& call);

/// The members of the share group that uses this name in the partition; 0 if there is none.
std::uint32_t share_members(const metadata::View& view, const metadata::PartitionInfo& partition,
                            const std::string& group);
/// The kRefused of a change that a group's members would undo, or suffer from.
Error has_members(std::string_view group, std::uint32_t members);

/// kRefused if the call moves, deletes or begins to read an inherited cursor while its consumer group has members.
Status check_no_heirs(const metadata::View& view, const metadata::PartitionInfo& partition, const GroupCall& call);

/// kRefused if the call moves, deletes or ends the work queue of a share group that has members, or positions one that
/// they are about to begin.
Status check_no_share_members(const metadata::View& view, const metadata::PartitionInfo& partition,
                              const GroupCall& call);

/// If the call deletes the cursor of twins, and the consumer group has no offset of its own in the partition: the
/// cursor's offset, at which that group starts.
std::optional<Offset> offset_needed_by_twin(const metadata::View& view, const metadata::PartitionInfo& partition,
                                            const GroupCall& call);

/// kUnsupported if the call has GroupCall::of_kafka, and a leader of an earlier version may ignore that.
Status check_kind(const metadata::View& view, const GroupCall& call);

/// Executes SEEK and FORGET; all other calls are refused. The partition has records up to `end`.
void change_kafka_group(metadata::MetadataClient& metadata, io::Loop& loop, const metadata::PartitionInfo& partition,
                        Offset end, const GroupCall& call, GroupDone done);

}  // namespace walrus::cursors
