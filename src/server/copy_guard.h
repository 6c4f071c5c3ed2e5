// Keeps a copy of a cluster and its original apart (docs/internals/adr/0076).
//
// Nodes with --test-copy talk only to those with the same name, which the file `test_copy` keeps over restarts.
//
// For a copy without that flag there is a safety net. A node that starts at a new address, with only new addresses in
// --join, does not call the addresses in its metadata. Nor does one without --join whose directory is not where it was
// at its last start. The file `former_addresses` keeps that so over restarts. It ends when --join names one of those
// addresses, or when a member calls from one. Nodes with such a ban tell each other their addresses.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "io/file.h"
#include "metadata/metadata_client.h"
#include "metadata/state/view.h"
#include "net/peer/former_addresses.h"
#include "net/peer/peer_identity.h"
#include "server/config.h"

namespace walrus::server {

/// Fails if the directories of a new test copy may share files with the original. Call it before they are locked: a
/// shared lock would hide the cause. Blocking.
Status check_test_copy_links(io::Disk& disk, const Config& config);
/// Marks the directory with the name of --test-copy, unless it is the original's. Returns the name that it is marked
/// with; empty if there is none. Call it before anything is changed. Blocking.
Result<std::string> claim_test_copy(io::Disk& disk, const Config& config);

/// `stored` is null if the metadata cannot be read. `disk` outlives `former`. Blocking.
Status guard_original(io::Disk& disk, const Config& config, const net::PeerIdentity& self, const metadata::View* stored,
                      net::FormerAddresses& former);

/// Erases the Kafka addresses of members that are down at a banned address: they would lead clients to the original.
/// A member that returns announces its addresses again. True once no member at a banned address has any.
bool withdraw_former_listeners(metadata::MetadataClient& metadata, NodeId self, const net::FormerAddresses& former);

/// As node::check_against_node_table(). It also refuses a new disk while another member has a banned address, since the
/// new node would not know the ban.
Status check_caller(const metadata::View& view, const net::FormerAddresses& former, NodeId node, const Uuid& disk_id,
                    std::uint32_t level);

}  // namespace walrus::server
