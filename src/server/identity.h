// The file `identity` in a node's directory (docs/internals/format/identity.md): who this node is. The disk id is made
// with the directory and never changes; the cluster id is added once, when the node has founded or joined a cluster.
//
// A second copy takes the place of a damaged or missing file.
//
// Failure: kCorrupt if both are damaged, and for a directory with data but no identity, since it is unknown which node
// made the promises stored there. kIdentityRefused when the file has another node id. Blocking; any one thread.
#pragma once

#include <memory>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "io/file.h"

namespace walrus::server {

struct Identity {
  NodeId node_id;
  Uuid disk_id;
  Uuid cluster_id;  ///< nil until the node is part of a cluster
};

/// Reads the identity in `directory`. In an empty directory, creates and stores one with `fresh_disk_id`.
Result<Identity> open_identity(io::Disk& disk, const std::string& directory, NodeId node_id, const Uuid& fresh_disk_id);

/// Whether the node of `directory` has ever created or joined a cluster. A damaged identity is left to the start, which
/// repairs it.
bool was_in_a_cluster(const std::string& directory);

/// Takes the lock that keeps a second walrusd out of `directory`.
Result<std::unique_ptr<io::DirectoryLock>> take_lock(io::Disk& disk, const std::string& directory);

Status store_identity(io::Disk& disk, const std::string& directory, const Identity& identity);

std::string format_identity(const Identity& identity);
Result<Identity> parse_identity(const std::string& text);

}  // namespace walrus::server
