#include "server/copy_guard.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <sstream>
#include <utility>

#include "base/checksummed_text.h"
#include "base/log.h"

namespace walrus::server {
namespace {

using Addresses = std::set<std::string>;

Result<Addresses> read_former_addresses(io::Disk& disk, const std::string& path) {
  Addresses addresses;
  WALRUS_ASSIGN(const bool exists, disk.exists(path));
  if (!exists) return addresses;
  WALRUS_ASSIGN(const std::string file, disk.read_file(path));
  const auto text = without_checksum(file);
  if (!text) {
    return fail(
        ErrorCode::kCorrupt,
        path + " is damaged. It keeps a copy of a cluster from calling the original: delete it if there is none");
  }
  std::istringstream lines{std::string(*text)};
  for (std::string address; lines >> address;) addresses.insert(address);
  return addresses;
}

/// Empty unless this node has another address now.
Addresses addresses_before_move(const metadata::View& stored, NodeId self, const std::string& own_address) {
  Addresses addresses;
  const metadata::NodeInfo* const own = stored.find_node(self);
  if (own == nullptr || own->peer_address == own_address) return addresses;
  for (const auto& [id, node] : stored.nodes()) {
    if (node.state != metadata::NodeState::kRemoved) addresses.insert(node.peer_address);
  }
  return addresses;
}

}  // namespace

Status guard_original(io::Disk& disk, const Config& config, const std::string& own_address,
                      const metadata::View* stored, net::FormerAddresses& former) {
  const std::string path = config.node_directory() + "/former_addresses";
  WALRUS_ASSIGN(const Addresses saved, read_former_addresses(disk, path));
  const auto joins_any = [&](const Addresses& addresses) {
    return std::ranges::any_of(config.join, [&](const std::string& address) { return addresses.contains(address); });
  };
  Addresses banned = joins_any(saved) ? Addresses() : saved;
  if (stored != nullptr && !config.join.empty()) {
    Addresses left = addresses_before_move(*stored, config.node_id, own_address);
    if (!joins_any(left)) banned.merge(left);
  }
  if (banned.empty()) return saved.empty() ? Status() : disk.remove(path);
  if (banned != saved) WALRUS_TRY(disk.replace_file(path, with_checksum(fmt::format("{}\n", fmt::join(banned, "\n")))));
  log::info("this node has moved or was copied, so it does not call the former addresses {}", fmt::join(banned, ", "));
  former.ban(std::move(banned), [&disk, path] {
    log::info("a member has called from a former address, so this node is no copy");
    if (const Status removed = disk.remove(path); !removed) log::warn("{}", removed.error().message());
  });
  return {};
}

}  // namespace walrus::server
