// The command that a member proposes for a JOIN, and the member's response. Pure; any thread.
#pragma once

#include <string>

#include "metadata.pb.h"
#include "metadata/state/view.h"
#include "peer.pb.h"

namespace walrus::metadata {

UpsertNode upsert_of(const peer::Join& join);

void add_address(peer::JoinReply& reply, NodeId id, const std::string& address);

/// The response of the node `self`, which listens at `own_address`. `view` includes the joining node's UpsertNode. If
/// that node has damaged Raft files, `view` instead includes a barrier that was taken after the JOIN arrived, which
/// proves that there is a majority without the node.
peer::JoinReply join_reply(const peer::Join& join, const View& view, NodeId self, const std::string& own_address);

}  // namespace walrus::metadata
