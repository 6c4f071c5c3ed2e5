// `<wal-dir>/node_<id>`: a directory with the shards' write-ahead logs, and the files that say whose they are
// (docs/internals/format/identity.md).
//
// `owner` has the node's disk id. Copies of a data directory share that, and are told apart by start ids
// (storage/wal_start.h). Blocking.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "base/result.h"
#include "io/file.h"
#include "server/identity.h"
#include "storage/wal_start.h"

namespace walrus::server {

class WalRoot {
 public:
  using Pairing = storage::WalPairing;

  /// `node` is the node's directory. `disk` outlives the object.
  WalRoot(io::Disk& disk, std::string path, std::string node)
      : disk_(disk), path_(std::move(path)), node_(std::move(node)) {}

  const std::string& path() const { return path_; }
  /// False for a directory that an operator has linked a log to by hand.
  bool has_owner() const;
  /// kIdentityRefused if the logs are those of another disk id; kCorrupt if `owner` is damaged.
  Status check_owner(const Identity& own) const;
  Status set_owner(const Identity& own);

  Pairing pairing() const { return storage::wal_pairing(disk_, path_, node_); }
  /// Gives this directory the data directory's start id, which other roots may have as well until renew_pairing().
  Status pair();
  /// kIdentityRefused if `log` has another start id than the shard's log was last given.
  Status check_log(const std::string& log, std::uint64_t shard) const;
  /// Gives a new start id to this directory, to the logs of `shards` in it and to the data directory. May be killed at
  /// any point.
  Status renew_pairing(const std::set<std::uint64_t>& shards);
  /// For a data directory that has its logs itself again: no root is paired with it from now on.
  static Status unpair(io::Disk& disk, const std::string& node);

 private:
  Status spread_next_id(std::uint64_t id, const std::set<std::uint64_t>& shards);

  io::Disk& disk_;
  const std::string path_;
  const std::string node_;
};

}  // namespace walrus::server
