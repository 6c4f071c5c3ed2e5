#include "server/kafka_listeners.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "base/text_encoding.h"
#include "metadata/state/nodes/listeners.h"
#include "net/tcp_acceptor.h"

namespace walrus::server {
namespace {

constexpr std::size_t kMaxListeners = 16;
constexpr std::size_t kMaxListenerNameBytes = 64;
constexpr std::size_t kMaxHostBytes = 255;

std::unexpected<Error> wrong_listener(std::string reason) {
  return fail(ErrorCode::kInvalidArgument, std::move(reason));
}

/// Listener names are case-insensitive, as in Kafka.
Result<std::string> listener_name(std::string_view written) {
  const std::string name(written);
  const auto allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '-'; };
  if (name.empty() || name.size() > kMaxListenerNameBytes || !std::ranges::all_of(name, allowed)) {
    return wrong_listener(fmt::format("'{}' is no name of a listener: letters, digits, '_' and '-'", written));
  }
  return upper_case(name);
}

bool is_security_protocol(std::string_view word) {
  return word == "PLAINTEXT" || word == "SSL" || word == "SASL_PLAINTEXT" || word == "SASL_SSL";
}

Status check_host(std::string_view host) {
  const auto allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("._-:%").contains(static_cast<char>(c));
  };
  if (host.size() <= kMaxHostBytes && std::ranges::all_of(host, allowed)) return {};
  return wrong_listener(fmt::format("'{}' is no name or address of a host", host));
}

/// Parses NAME://HOST:PORT. An empty host is replaced by `every`.
Result<std::pair<std::string, std::string>> split_named(std::string_view value, std::string_view every) {
  const std::size_t mark = value.find("://");
  if (mark == std::string_view::npos) return wrong_listener(fmt::format("'{}' is not NAME://HOST:PORT", value));
  WALRUS_ASSIGN(std::string name, listener_name(value.substr(0, mark)));
  std::string address(value.substr(mark + 3));
  if (address.starts_with(':')) address.insert(0, every);
  WALRUS_ASSIGN(const auto parts, net::split_address(address));
  WALRUS_TRY(check_host(parts.first));
  return std::pair(std::move(name), std::move(address));
}

Status add_once(ByListener& values, std::string name, std::string value) {
  if (values.size() == kMaxListeners) {
    return wrong_listener(fmt::format("a node has at most {} listeners", kMaxListeners));
  }
  if (std::ranges::count(values, name, &ByListener::value_type::first) > 0) {
    return wrong_listener(name + " is there twice");
  }
  values.emplace_back(std::move(name), std::move(value));
  return {};
}

std::optional<std::string> value_for(const ByListener& values, std::string_view name) {
  const auto found = std::ranges::find(values, name, &ByListener::value_type::first);
  return found == values.end() ? std::nullopt : std::optional(found->second);
}

Status apply_protocol(const Config& config, const std::string& name, KafkaListener& listener) {
  const std::string protocol = value_for(config.kafka_protocols, name).value_or(name);
  if (!is_security_protocol(protocol)) return {};
  listener.tls = protocol.ends_with("SSL") ? KafkaListener::Tls::kRequired : KafkaListener::Tls::kNone;
  listener.needs_login = protocol.starts_with("SASL");
  if (listener.tls == KafkaListener::Tls::kNone || !config.tls_certificate.empty()) return {};
  return wrong_listener(fmt::format("the listener {} has the protocol {}, which needs --tls-cert", name, protocol));
}

/// A node with only --kafka-port applies a single value in the form of `advertised.listeners` to that port.
Status apply_only_advertised(const Config& config, KafkaListener& listener) {
  const auto& [name, address] = config.kafka_advertised.front();
  listener.advertised = address;
  WALRUS_TRY(apply_protocol(config, name, listener));
  if (listener.tls != KafkaListener::Tls::kNone || config.tls_certificate.empty()) return {};
  listener.tls = KafkaListener::Tls::kAsNode;  // an advertised name must not turn off TLS on a port
  if (config.tls_clients == TlsClients::kOptional) return {};
  return wrong_listener(fmt::format(
      "--kafka-advertise {}://…: --kafka-port requires TLS; a port without it is one of --kafka-listeners", name));
}

/// A protocol map from Kafka may name listeners that this node does not have. But if some listener has no protocol,
/// such a name counts as misspelt: that listener would be less secure than it was meant to be.
Status check_unused_protocols(const Config& config, const std::vector<KafkaListener>& listeners) {
  const auto lacking = std::ranges::find_if(listeners, [&](const KafkaListener& listener) {
    const bool by_advertised = config.kafka_listeners.empty() && config.kafka_advertised.size() == 1;
    const std::string& name = by_advertised ? config.kafka_advertised.front().first : listener.name;
    return !is_security_protocol(value_for(config.kafka_protocols, name).value_or(name));
  });
  if (lacking == listeners.end()) return {};
  for (const auto& [name, protocol] : config.kafka_protocols) {
    const bool is_used = value_for(config.kafka_listeners, name) || value_for(config.kafka_advertised, name);
    if (is_used || protocol == "PLAINTEXT" || protocol == name || name == "CONTROLLER") continue;
    return wrong_listener(fmt::format(
        "--kafka-listener-protocols {0}:{1}: there is no listener {0}, and {2} has no protocol; correct the name, or "
        "leave it out",
        name, protocol, lacking->name.empty() ? "--kafka-port" : lacking->name));
  }
  return {};
}

Status check_reachable(const std::vector<KafkaListener>& listeners) {
  std::set<std::string> advertised;
  for (const KafkaListener& listener : listeners) {
    WALRUS_ASSIGN(const auto address, net::split_address(listener.advertised));
    const std::string setting = listener.name.empty() ? "--kafka-host " : "the listener " + listener.name + " at ";
    if (address.first == "0.0.0.0" || address.first == "::") {
      return wrong_listener(setting + address.first +
                            ": no client can connect to that; say how to reach this node with --kafka-advertise");
    }
    if (!advertised.insert(listener.advertised).second) {
      return wrong_listener("two listeners tell their clients " + listener.advertised);
    }
  }
  return {};
}

}  // namespace

Status add_kafka_listener(Config& config, const std::string& value) {
  if (value.empty()) return {};
  WALRUS_ASSIGN(auto named, split_named(value, "0.0.0.0"));
  if (named.first == "CONTROLLER") {
    return wrong_listener("leave out CONTROLLER: nodes talk to each other on --raft-port");
  }
  return add_once(config.kafka_listeners, std::move(named.first), std::move(named.second));
}

Status add_kafka_advertised(Config& config, const std::string& value) {
  if (value.contains("://")) {
    WALRUS_ASSIGN(auto named, split_named(value, ""));
    return add_once(config.kafka_advertised, std::move(named.first), std::move(named.second));
  }
  if (!config.kafka_advertise.empty()) {
    return wrong_listener(
        "a port has one address; for several, name each in --kafka-listeners and write NAME://HOST:PORT");
  }
  std::string host = value;
  if (std::ranges::count(value, ':') == 1 || value.starts_with('[')) {
    WALRUS_ASSIGN(const auto parts, net::split_address(value));
    host = parts.first;
  }
  config.kafka_advertise = value;
  return check_host(host);
}

Status add_kafka_protocol(Config& config, const std::string& value) {
  if (value.empty()) return {};
  const std::size_t colon = value.find(':');
  WALRUS_ASSIGN(std::string name, listener_name(value.substr(0, colon)));
  auto protocol = listener_name(colon == std::string::npos ? "" : value.substr(colon + 1));
  if (!protocol || !is_security_protocol(*protocol)) {
    return wrong_listener(
        fmt::format("'{}' is not NAME:PROTOCOL with one of PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL", value));
  }
  return add_once(config.kafka_protocols, std::move(name), *std::move(protocol));
}

Result<std::vector<KafkaListener>> kafka_listeners(const Config& config) {
  std::vector<KafkaListener> listeners;
  if (config.kafka_port != 0) {
    listeners.push_back({"", config.kafka_host, config.kafka_port, config.advertised_kafka_address()});
  } else if (!config.kafka_listeners.empty() && !config.kafka_advertise.empty()) {
    return wrong_listener("--kafka-advertise " + config.kafka_advertise + ": say its listener, as in NAME://HOST:PORT");
  }
  for (const auto& [name, address] : config.kafka_listeners) {
    WALRUS_ASSIGN(const auto parts, net::split_address(address));
    listeners.push_back({name, parts.first, parts.second, value_for(config.kafka_advertised, name).value_or(address)});
    WALRUS_TRY(apply_protocol(config, name, listeners.back()));
  }
  const bool one_port = config.kafka_listeners.empty() && config.kafka_port != 0 && config.kafka_advertise.empty();
  if (one_port && config.kafka_advertised.size() == 1) {
    WALRUS_TRY(apply_only_advertised(config, listeners.front()));
  } else {
    for (const auto& [name, address] : config.kafka_advertised) {
      if (value_for(config.kafka_listeners, name)) continue;
      return wrong_listener(fmt::format("--kafka-advertise {0}://{1}: --kafka-listeners has no {0}", name, address));
    }
  }
  WALRUS_TRY(check_unused_protocols(config, listeners));
  WALRUS_TRY(check_reachable(listeners));
  return listeners;
}

metadata::NamedListeners named_addresses(const std::vector<KafkaListener>& listeners) {
  metadata::NamedListeners addresses;
  for (const KafkaListener& listener : listeners) {
    if (!listener.name.empty()) addresses[listener.name] = listener.advertised;
  }
  return addresses;
}

std::vector<std::string> listener_faults(const metadata::View& view, NodeId self) {
  std::vector<std::string> faults;
  const metadata::NodeInfo* const own = view.find_node(self);
  if (own == nullptr || own->kafka_address.empty()) return faults;
  metadata::NamedListeners listeners = own->listeners;
  listeners[""] = own->kafka_address;
  for (const auto& [id, other] : view.nodes()) {
    if (id == self || other.state != metadata::NodeState::kUp || other.kafka_address.empty()) continue;
    for (const auto& [name, address] : listeners) {
      const std::string_view theirs = metadata::kafka_address(other, name);
      if (theirs.empty()) {
        faults.push_back(
            fmt::format("node {} has no listener {}: its Kafka clients cannot use the groups there", id, name));
      } else if (theirs == address) {
        faults.push_back(fmt::format(
            "node {} advertises {} to Kafka clients, as this one does: each node needs an address of its own", id,
            address));
      }
    }
  }
  return faults;
}

}  // namespace walrus::server
