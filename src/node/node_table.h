// Keeps the transports of a node up to date with the metadata's table of nodes: their addresses and disks.
#pragma once

#include "base/ids.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"

namespace walrus::node {

/// What to do with the calls in flight to a node that is marked down. A frozen node never responds, and its connection
/// looks alive for another second.
enum class LostNode {
  kWait,    ///< for Raft, which detects lost members itself
  kHangUp,  ///< for requests: they fail at once, and their clients go on with the next leader
};

/// Keeps the addresses of `transport` in sync with the table while the subscription lives. Runs on the loop of
/// `metadata`, which must be that of the transport.
[[nodiscard]] metadata::MetadataClient::Subscription follow_node_table(metadata::MetadataClient& metadata,
                                                                       io::Transport& transport, NodeId self,
                                                                       LostNode lost_node);

/// kIdentityRefused when `node` was removed with this disk, has another disk since, or does not know the cluster's
/// metadata level. kUnavailable when the table has another disk for it, since the table may be out of date. A node that
/// is not in the table is accepted: it may have been added a moment ago.
Status check_against_node_table(const metadata::View& view, NodeId node, const Uuid& disk_id,
                                std::uint32_t metadata_level);

}  // namespace walrus::node
