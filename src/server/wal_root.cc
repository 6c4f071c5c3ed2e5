#include "server/wal_root.h"

#include <fmt/core.h>

#include <cstdint>
#include <random>

#include "base/state_files.h"
#include "storage/layout.h"

namespace walrus::server {
namespace {

using storage::next_start_id_file;
using storage::read_start_id;
using storage::start_id_file;
using storage::write_start_id;

/// Has the format of a node's identity, but another name: neither directory must pass for the other.
std::string owner_file(const std::string& root) { return state_path_in(root, StateFile::kWalRootOwner); }

std::uint64_t new_start_id() {
  std::random_device random;
  return std::uniform_int_distribution<std::uint64_t>()(random);
}

}  // namespace

bool WalRoot::has_owner() const { return disk_.exists(owner_file(path_)).value_or(true); }

Status WalRoot::check_owner(const Identity& own) const {
  WALRUS_ASSIGN(const std::string text, disk_.read_file(owner_file(path_)));
  const auto owner = parse_identity(text);
  if (!owner) {
    return fail(owner.error().code,
                fmt::format("{}: {}. If these are the logs of this node, copy {} over it", owner_file(path_),
                            owner.error().detail, storage::layout::identity(node_)));
  }
  if (owner->disk_id == own.disk_id) return {};
  return fail(ErrorCode::kIdentityRefused,
              fmt::format("{0} has the write-ahead logs of another data directory (node {1}, disk id {2}) than {3} "
                          "(disk id {4}). Mount the volumes that belong together. Only if that data directory is "
                          "permanently lost, delete {0}",
                          path_, owner->node_id, owner->disk_id, node_, own.disk_id));
}

Status WalRoot::set_owner(const Identity& own) {
  return disk_.replace_file(owner_file(path_), format_identity({.node_id = own.node_id, .disk_id = own.disk_id}));
}

Status WalRoot::pair() {
  if (pairing() == Pairing::kSameStart) return {};
  const auto of_data = read_start_id(disk_, start_id_file(node_));
  const std::uint64_t id = of_data.value_or(new_start_id());
  WALRUS_TRY(write_start_id(disk_, start_id_file(path_), id));
  return of_data ? Status() : write_start_id(disk_, start_id_file(node_), id);
}

Status WalRoot::unpair(io::Disk& disk, const std::string& node) {
  for (const std::string& path : {next_start_id_file(node), start_id_file(node)}) {
    WALRUS_ASSIGN(const bool there, disk.exists(path));
    if (!there) continue;
    WALRUS_TRY(disk.remove(path));
    WALRUS_TRY(disk.sync_directory(node));
  }
  return {};
}

Status WalRoot::check_log(const std::string& log, std::uint64_t shard) const {
  if (storage::wal_pairing(disk_, log, node_, shard) != Pairing::kOtherStart) return {};
  return fail(ErrorCode::kIdentityRefused,
              fmt::format("{} is not the write-ahead log that shard {} of {} last used: it is that of another shard, "
                          "node or copy, or an older one. Put the right one there",
                          log, shard, node_));
}

Status WalRoot::renew_pairing(const std::set<std::uint64_t>& shards) {
  // Some logs may have the next id of a start that was killed, so that id must not be replaced.
  if (const auto next = read_start_id(disk_, next_start_id_file(node_))) WALRUS_TRY(spread_next_id(*next, shards));
  const std::uint64_t id = new_start_id();
  WALRUS_TRY(write_start_id(disk_, next_start_id_file(node_), id));
  return spread_next_id(id, shards);
}

Status WalRoot::spread_next_id(std::uint64_t id, const std::set<std::uint64_t>& shards) {
  for (const std::uint64_t shard : shards) {
    const std::string log = storage::layout::shard_directory(path_, shard);
    WALRUS_TRY(write_start_id(disk_, start_id_file(log), storage::start_id_of_shard(id, shard)));
  }
  WALRUS_TRY(write_start_id(disk_, start_id_file(path_), id));
  WALRUS_TRY(disk_.rename(next_start_id_file(node_), start_id_file(node_)));
  return disk_.sync_directory(node_);
}

}  // namespace walrus::server
