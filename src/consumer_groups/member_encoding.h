// The members of a group as a GroupHandover (peer.proto), the form in which the metadata stores them and a stopping
// coordinator sends them. Decoding is safe with any message. Pure.
#pragma once

#include "consumer_groups/assigned_group.h"
#include "consumer_groups/group_members.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "peer.pb.h"

namespace walrus::consumer_groups {

peer::GroupHandover encode(const GroupMembers& members);
peer::GroupHandover encode(const AssignedGroup& group);
GroupMembers::Handover decode_classic(const peer::GroupHandover& message);
AssignedGroup decode_assigned(const peer::GroupHandover& message);

/// If the metadata stores no members, the message is that of an empty group of the same type and generation.
peer::GroupHandover stored_message(const metadata::ConsumerGroup& group);

}  // namespace walrus::consumer_groups
