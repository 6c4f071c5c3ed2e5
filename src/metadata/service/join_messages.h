// What a member makes of a JOIN, and what it responds. Pure; any thread.
#pragma once

#include <string>

#include "metadata.pb.h"
#include "metadata/state/view.h"
#include "peer.pb.h"

namespace walrus::metadata {

UpsertNode upsert_of(const peer::Join& join);

void add_address(peer::JoinReply& reply, NodeId id, const std::string& address);

/// The response of the node `self`, which listens at `own_address`. `view` has the node's UpsertNode; or, for one with
/// damaged Raft files, a barrier that was taken after its JOIN came. That proves a majority without it.
peer::JoinReply join_reply(const peer::Join& join, const View& view, NodeId self, const std::string& own_address);

}  // namespace walrus::metadata
