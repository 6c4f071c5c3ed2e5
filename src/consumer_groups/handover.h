// Receives a group from a coordinator that stops cleanly (peer.proto, GroupHandover).
#pragma once

#include "consumer_groups/coordinator.h"
#include "io/transport.h"

namespace walrus::consumer_groups {

/// Handles a GROUP_HANDOVER from another node: the coordinator of the group's shard takes the group over.
void receive_handover(io::Loop& loop, const CoordinatorDirectory& coordinators, const io::Message& message,
                      io::Reply reply);

}  // namespace walrus::consumer_groups
