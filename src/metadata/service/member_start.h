// What a node does with its Raft directory before its Raft member starts. Blocking; the node's loop only.
#pragma once

#include "metadata/service/metadata_service.h"
#include "metadata/state/cluster_state.h"
#include "raft/consensus.h"

namespace walrus::metadata {

raft::ConsensusOptions member_options(const MetadataServiceOptions& options);

/// Adds what an operator can do to the error of a member that cannot be opened.
Error with_way_out(Error error);

/// The members of a new Raft group: only this node.
raft::Members only_member(const raft::Consensus& member, const MetadataServiceOptions& options);

/// Begins a cluster in an unused directory, or prepares it to join one. Fails as MetadataService::open().
Status prepare_member(raft::Consensus& member, const MetadataServiceOptions& options);

/// The member has lost its files, now or earlier, and has received no entry since.
bool is_rejoining(const raft::Consensus& member, const MetadataServiceOptions& options);

/// The leader's message is for a later Raft id of this disk, so the directory is a copy from before the node took that
/// id.
bool is_outdated(const raft::Consensus& member, const raft::Message& message);

/// As MetadataService::stored_view(). `state` has the member's snapshot.
Result<ViewPtr> stored_view_of(const raft::Consensus& member, const MetadataServiceOptions& options, io::Disk& disk,
                               ClusterState& state);

}  // namespace walrus::metadata
