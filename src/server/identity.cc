#include "server/identity.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <sstream>
#include <utility>

#include "base/checksummed_text.h"
#include "base/log.h"
#include "base/state_files.h"
#include "io/posix_disk.h"
#include "storage/layout.h"
#include "storage/state_file_checks.h"

namespace walrus::server {
namespace {

constexpr std::string_view kFirstLine = "walrus identity 1\n";

std::unexpected<Error> corrupt(const std::string& what) { return fail(ErrorCode::kCorrupt, "identity file: " + what); }

/// "name value" of the next line.
Result<std::string> parse_field(std::istringstream& lines, const std::string& name) {
  std::string word;
  std::string value;
  if (!(lines >> word >> value) || word != name) return corrupt("no " + name);
  return value;
}

/// Whether a node's directory contains data, which it must not before it has an identity.
/// `topics` may be an empty volume that was mounted there for a new node.
Result<bool> has_data(io::Disk& disk, const std::string& directory) {
  WALRUS_ASSIGN(const auto names, disk.list(directory));
  if (std::ranges::any_of(names,
                          [](const std::string& name) { return name == "raft" || name.starts_with("shard_"); })) {
    return true;
  }
  if (std::ranges::count(names, "topics") == 0) return false;
  WALRUS_ASSIGN(const auto partitions, disk.list(directory + "/topics"));
  return std::ranges::any_of(partitions, [](const std::string& name) { return name != "lost+found"; });
}

/// If the copy cannot be stored, for example on a full disk, the node runs without it and the next start tries again.
void store_copy(io::Disk& disk, const std::string& directory, const std::string& text) {
  const std::string path = storage::layout::identity_copy(directory);
  if (disk.read_file(path) == text) return;
  Status stored = disk.make_durable_directories(storage::layout::witness_directory(directory));
  if (stored) stored = disk.replace_file(path, text);
  if (!stored) log::warn("the identity has no second copy: {}", stored.error().message());
}

/// Witness files that are left in an emptied directory describe the old disk, and must not apply to the new one.
Status remove_witnesses(io::Disk& disk, const std::string& directory) {
  const std::string witnesses = storage::layout::witness_directory(directory);
  const auto names = disk.list(witnesses);
  if (!names) return names.error().code == ErrorCode::kNotFound ? Status() : fail(names.error());
  for (const std::string& name : *names) WALRUS_TRY(disk.remove(witnesses + "/" + name));
  return disk.sync_directory(witnesses);
}

}  // namespace

std::string format_identity(const Identity& identity) {
  std::string text(kFirstLine);
  text += fmt::format("node {}\ndisk {}\n", identity.node_id, identity.disk_id);
  if (!identity.cluster_id.is_nil()) text += fmt::format("cluster {}\n", identity.cluster_id);
  return with_checksum(text);
}

Result<Identity> parse_identity(const std::string& text) {
  if (!text.starts_with("walrus identity ")) return corrupt("it is something else");
  if (!text.starts_with(kFirstLine)) return fail(ErrorCode::kUnsupported, "identity file: written by a newer version");
  const auto checked = without_checksum(text);
  if (!checked) return corrupt("its checksum does not match");
  std::istringstream lines{std::string(checked->substr(kFirstLine.size()))};
  Identity identity;
  WALRUS_ASSIGN(const std::string node, parse_field(lines, "node"));
  WALRUS_ASSIGN(const std::string disk, parse_field(lines, "disk"));
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(node.data(), node.data() + node.size(), number);
  if (error != std::errc{} || end != node.data() + node.size()) return corrupt("the node id is no number");
  identity.node_id = NodeId(number);
  WALRUS_ASSIGN(identity.disk_id, Uuid::parse(disk));
  if (lines >> std::ws; !lines.eof()) {
    WALRUS_ASSIGN(const std::string cluster, parse_field(lines, "cluster"));
    WALRUS_ASSIGN(identity.cluster_id, Uuid::parse(cluster));
  }
  return identity;
}

Result<std::unique_ptr<io::DirectoryLock>> take_lock(io::Disk& disk, const std::string& directory) {
  auto lock = disk.lock(state_path(directory, StateFile::kLock));
  if (lock || lock.error().code != ErrorCode::kLocked) return lock;
  return fail(ErrorCode::kLocked, directory + " is in use: it holds the lock of another walrusd");
}

Status store_identity(io::Disk& disk, const std::string& directory, const Identity& identity) {
  const std::string text = format_identity(identity);
  WALRUS_TRY(disk.replace_file(storage::layout::identity(directory), text));
  store_copy(disk, directory, text);
  return {};
}

Result<Identity> open_identity(io::Disk& disk, const std::string& directory, NodeId node_id,
                               const Uuid& fresh_disk_id) {
  WALRUS_ASSIGN(const bool is_used, has_data(disk, directory));
  if (is_used) {
    WALRUS_ASSIGN(const std::string damage, storage::repair_from_copy(disk, directory, StateFile::kIdentity));
    if (!damage.empty()) log::error("{}; it is written anew from its second copy", damage);
  }
  const auto text = disk.read_file(storage::layout::identity(directory));
  if (!text && text.error().code != ErrorCode::kNotFound) return fail(text.error());
  if (text) {
    WALRUS_ASSIGN(const Identity identity, parse_identity(*text));
    if (identity.node_id != node_id) {
      return fail(ErrorCode::kIdentityRefused,
                  fmt::format("{} is the directory of node {}, not of node {}", directory, identity.node_id, node_id));
    }
    store_copy(disk, directory, *text);
    return identity;
  }
  if (is_used) {
    return fail(ErrorCode::kCorrupt, directory + " holds data, but its identity file is missing");
  }
  WALRUS_TRY(remove_witnesses(disk, directory));
  const Identity identity{.node_id = node_id, .disk_id = fresh_disk_id};
  WALRUS_TRY(store_identity(disk, directory, identity));
  return identity;
}

bool was_in_a_cluster(const std::string& directory) {
  io::PosixDisk disk({.use_io_uring = false});
  const Result<Identity> identity =
      parse_identity(disk.read_file(state_path(directory, StateFile::kIdentity)).value_or(""));
  return identity ? !identity->cluster_id.is_nil() : disk.list(directory + "/raft").has_value();
}

}  // namespace walrus::server
