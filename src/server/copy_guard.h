// Keeps a copy of a cluster from calling its original (docs/internals/adr/0076).
//
// A node that starts at a new address, with only new addresses in --join, does not call the addresses in its metadata.
// Nor does one without --join whose directory is not where it was at its last start. The file `former_addresses` keeps
// that so over restarts. It ends when --join names one of those addresses, or when a member calls from one. Nodes with
// such a ban tell each other their addresses.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "io/file.h"
#include "metadata/metadata_client.h"
#include "metadata/state/view.h"
#include "net/peer/former_addresses.h"
#include "server/config.h"

namespace walrus::server {

/// `stored` is null if the metadata cannot be read. `disk` outlives `former`. Blocking.
Status guard_original(io::Disk& disk, const Config& config, const std::string& own_address,
                      const metadata::View* stored, net::FormerAddresses& former);

/// Erases the Kafka addresses of members that are down at a banned address: they would lead clients to the original.
/// A member that returns announces its addresses again. True once no member at a banned address has any.
bool withdraw_former_listeners(metadata::MetadataClient& metadata, NodeId self, const net::FormerAddresses& former);

/// As node::check_against_node_table(). It also refuses a new disk while another member has a banned address, since the
/// new node would not know the ban.
Status check_caller(const metadata::View& view, const net::FormerAddresses& former, NodeId node, const Uuid& disk_id,
                    std::uint32_t level);

}  // namespace walrus::server
