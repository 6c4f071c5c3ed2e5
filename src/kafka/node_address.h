// The parts of a host:port that the cluster keeps for a node, as Kafka's messages want them. Pure.
#pragma once

#include <charconv>
#include <cstdint>
#include <string_view>

namespace walrus::kafka {

struct NodeAddress {
  std::string_view host;  ///< without the brackets of IPv6
  std::int32_t port = 0;
};

inline NodeAddress parse_address(std::string_view address) {
  const std::size_t colon = address.rfind(':');
  NodeAddress parts{.host = address.substr(0, colon)};
  if (parts.host.starts_with('[') && parts.host.ends_with(']')) {
    parts.host = parts.host.substr(1, parts.host.size() - 2);
  }
  const std::string_view port = colon == std::string_view::npos ? "" : address.substr(colon + 1);
  std::from_chars(port.data(), port.data() + port.size(), parts.port);
  return parts;
}

}  // namespace walrus::kafka
