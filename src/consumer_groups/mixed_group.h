// Lets a running group change between the classic protocol and that of KIP-848, member by member. While it has both
// kinds the coordinator assigns: a classic member's JoinGroup stands for a heartbeat, its generation is its member
// epoch, and no member is the leader. Pure.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "consumer_groups/assigned_members.h"
#include "consumer_groups/consumer_protocol.h"
#include "consumer_groups/group_members.h"

namespace walrus::consumer_groups {

/// All members keep their partitions. kRefused, with the reason, if they are not plain consumers.
Result<AssignedGroup> to_consumer_group(const GroupMembers& classic, const metadata::View& view);
/// The members have to join again, to elect a leader. REQUIRES: AssignedMembers::can_become_classic().
GroupMembers::Handover to_classic_group(const AssignedGroup& group, const metadata::View& view);

// The requests of a classic member.
JoinResponse join_mixed(AssignedMembers& members, JoinRequest request, const metadata::ViewPtr& view,
                        io::TimePoint now);
SyncResponse sync_mixed(const AssignedGroup& group, const SyncRequest& request, const metadata::View& view);
GroupError check_classic_member(const AssignedGroup& group, const MemberName& member, std::int32_t generation);

/// Without the partitions of deleted topics.
PartitionsByTopic by_topic_name(const TopicPartitions& partitions, const metadata::View& view);

}  // namespace walrus::consumer_groups
