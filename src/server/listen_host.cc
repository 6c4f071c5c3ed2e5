#include "server/listen_host.h"

#include <boost/asio/ip/address.hpp>
#include <fmt/core.h>

#include <array>
#include <map>
#include <optional>
#include <strings.h>
#include <unistd.h>

#include "net/peer/name_lookup.h"

namespace walrus::server {
namespace {

/// What Debian's installer gives a machine's own name in /etc/hosts.
constexpr const char* kOwnNameAddress = "127.0.1.1";

std::optional<boost::asio::ip::address> parse_address(const std::string& text) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(text, error);
  return error ? std::nullopt : std::optional(address);
}

/// Once in the life of the process, since a name server that hangs delays the start by each lookup.
std::vector<std::string> look_up(const std::string& name) {
  static std::map<std::string, std::vector<std::string>> known;
  const auto [entry, is_new] = known.try_emplace(name);
  std::vector<std::string>& addresses = entry->second;
  if (!is_new) return addresses;
  for (const auto& endpoint : net::NameLookup::ask_system(name, 0).value_or(net::NameLookup::Endpoints())) {
    addresses.push_back(endpoint.address().to_string());
  }
  return addresses;
}

bool same_name(const std::string& one, const std::string& other) {
  return !one.empty() && ::strcasecmp(one.c_str(), other.c_str()) == 0;
}

/// host1 and host1.example.org are the same machine.
bool is_own_name(const std::string& name, const std::string& own) {
  return same_name(name, own) || same_name(name.substr(0, name.find('.')), own.substr(0, own.find('.')));
}

bool means_loopback(const std::string& name) {
  return same_name(name, "localhost") || name.starts_with("localhost.") || name.ends_with(".localhost") ||
         name.starts_with("ip6-l");
}

/// The wildcard address to listen on instead of `host`; nullopt to use `host` itself.
std::optional<std::string> all_addresses_for(const std::string& host, const std::string& flag, const NameLookup& names,
                                             std::vector<std::string>& warnings) {
  if (parse_address(host) || means_loopback(host)) return std::nullopt;
  const std::vector<std::string> addresses = names.addresses(host);
  const auto first = addresses.empty() ? std::nullopt : parse_address(addresses.front());
  if (!first || !first->is_loopback()) return std::nullopt;
  if (!is_own_name(host, names.own_name) && addresses.front() != kOwnNameAddress) {
    warnings.push_back(
        fmt::format("{0} {1}: that name is {2} here, so no other machine can connect; {0} 0.0.0.0 "
                    "listens on all addresses",
                    flag, host, addresses.front()));
    return std::nullopt;
  }
  std::string all = first->is_v6() ? "::" : "0.0.0.0";
  warnings.push_back(
      fmt::format("{0} {1}: this machine's own name is {2} here, where no other machine can connect: "
                  "listening on all addresses ({3}); give {0} an address to listen there only",
                  flag, host, addresses.front(), all));
  return all;
}

}  // namespace

bool is_loopback(const std::string& host) {
  const auto address = parse_address(host);
  return address ? address->is_loopback() : means_loopback(host);
}

NameLookup system_names() {
  std::array<char, 256> name{};
  if (::gethostname(name.data(), name.size() - 1) != 0) name[0] = '\0';
  return {.addresses = look_up, .own_name = name.data()};
}

void resolve_listen_hosts(Config& config, const NameLookup& names) {
  if (auto all = all_addresses_for(config.raft_host, "--raft-host", names, config.warnings)) {
    config.raft_advertise_host = config.advertised_host();
    config.raft_host = *all;
  }
  if (auto all = all_addresses_for(config.client_host, "--client-host", names, config.warnings)) {
    config.client_listen_host = *all;
  }
  if (config.admin_port != 0) {
    auto all = all_addresses_for(config.admin_host, "--admin-host", names, config.warnings);
    if (all) config.admin_host = *all;
  }
  if (config.kafka_port == 0) return;
  if (auto all = all_addresses_for(config.kafka_host, "--kafka-host", names, config.warnings)) {
    if (config.kafka_advertise.empty() && (config.kafka_advertised.empty() || !config.kafka_listeners.empty())) {
      config.kafka_advertise = config.kafka_host;
    }
    config.kafka_host = *all;
  }
}

}  // namespace walrus::server
