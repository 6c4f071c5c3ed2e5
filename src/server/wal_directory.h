// Puts the shards' write-ahead logs where --wal-dir says (docs/internals/adr/0063).
//
// With the flag, `shard_<k>/wal` in the node's directory is a symbolic link to `<wal-dir>/node_<id>/shard_<k>`, so all
// that reads a node's directory finds the logs. wal_root.h says whose they are. A start that finds a log in another
// place than the flag says moves it (shard_wal.h).
//
// Failure: kIdentityRefused if a link leads nowhere or to the logs of another data directory or another copy of this
// one, since the log may have the only copy of acknowledged records. No log has been changed then. Blocking; before the
// recovery.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "io/file.h"
#include "server/config.h"
#include "server/identity.h"

namespace walrus::server {

/// Returns the lock on the directory of the logs; null without --wal-dir. REQUIRES: the node's directory is locked.
Result<std::unique_ptr<io::DirectoryLock>> place_wals(io::Disk& disk, const Config& config, const Identity& identity);

/// For --check-config, which changes nothing, and may run as another user than the node.
Status check_wal_dir(const Config& config);

/// Only checks that each link leads to this node's log.
Status check_wal_links(io::Disk& disk, const Config& config);

/// For node::Options::wal_volume: empty without --wal-dir, and if that is on the volume of the data.
std::string wal_volume(const Config& config);

/// <wal-dir>/node_<id>. Absolute, since links lead there.
std::string wal_root(const Config& config);

}  // namespace walrus::server
