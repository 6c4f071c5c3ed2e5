#include "server/last_addresses.h"

#include <sstream>
#include <utility>
#include <vector>

#include "base/checksummed_text.h"
#include "base/ip_address.h"
#include "base/log.h"
#include "base/state_files.h"
#include "io/stored_file.h"

namespace walrus::server {
namespace {

constexpr std::size_t kMaxNames = 1'024;

}  // namespace

LastAddresses::LastAddresses(io::Disk& disk, const std::string& directory, NameLookup names)
    : disk_(disk), path_(state_path(directory, StateFile::kLastAddresses)), names_(std::move(names)) {
  const std::string file = io::read_stored_file(disk_, path_).value_or("");
  std::istringstream lines{std::string(without_checksum(file).value_or(""))};
  for (std::string name, address; lines >> name >> address;) addresses_[name] = address;
}

std::string LastAddresses::host_to_bind(const std::string& host) {
  if (canonical_address(host) || is_loopback(host)) return host;
  const std::vector<std::string> found = names_.addresses(host);
  if (!found.empty()) {
    note(host, found.front());
    return host;
  }
  const auto last = addresses_.find(host);
  if (last == addresses_.end()) return host;
  log::warn(
      "the name {} cannot be looked up, so its last address {} is used. If this machine has another one now, give that "
      "as the host, and the name as the advertised host",
      host, last->second);
  return last->second;
}

std::shared_ptr<net::KnownAddresses> LastAddresses::of_peers(io::Loop& loop, bool is_test_copy) {
  auto known =
      std::make_shared<net::KnownAddresses>([this, &loop](const std::string& name, const std::string& address) {
        loop.post([=, this] { note(name, address); });
      });
  if (is_test_copy) return known;
  for (const auto& [name, address] : addresses_) known->note_caller(name, address);
  return known;
}

void LastAddresses::note(const std::string& name, const std::string& address) {
  if (addresses_.size() >= kMaxNames && !addresses_.contains(name)) addresses_.erase(addresses_.begin());
  if (std::exchange(addresses_[name], address) == address) return;
  std::string text;
  for (const auto& [known, last] : addresses_) text.append(known).append(" ").append(last).append("\n");
  const Status saved = disk_.replace_file(path_, with_checksum(text));
  if (!saved) log::warn("{}: {}", path_, saved.error().message());
}

}  // namespace walrus::server
