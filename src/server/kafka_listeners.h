// The ports on which a node serves Kafka clients: that of --kafka-port, and those of --kafka-listeners, which are
// written as in Kafka's `listeners`, `advertised.listeners` and `listener.security.protocol.map`. Pure.
//
// Failure: kInvalidArgument says which value is wrong, or does not fit the others.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "metadata/state/view.h"
#include "server/config.h"

namespace walrus::server {

struct KafkaListener {
  enum class Tls : std::uint8_t { kAsNode, kNone, kRequired };

  std::string name;  ///< empty for that of --kafka-port
  std::string host;
  std::uint16_t port = 0;
  std::string advertised = {};  ///< host:port
  Tls tls = Tls::kAsNode;
  bool needs_login = false;
};

// Each of these functions adds one value of its setting to `config`.
Status add_kafka_listener(Config& config, const std::string& value);
Status add_kafka_advertised(Config& config, const std::string& value);
Status add_kafka_protocol(Config& config, const std::string& value);

/// The listener of --kafka-port comes first.
Result<std::vector<KafkaListener>> kafka_listeners(const Config& config);

/// The advertised addresses of the named listeners.
metadata::NamedListeners named_addresses(const std::vector<KafkaListener>& listeners);

/// A warning for each other node that advertises the same address as this one, or lacks one of its listeners.
std::vector<std::string> listener_faults(const metadata::View& view, NodeId self);

}  // namespace walrus::server
