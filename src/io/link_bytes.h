// Bytes that have passed a node's network link, or bytes a second.
#pragma once

#include <cstdint>

namespace walrus::io {

struct LinkBytes {
  std::uint64_t sent = 0;
  std::uint64_t received = 0;

  friend LinkBytes operator+(LinkBytes a, LinkBytes b) { return {a.sent + b.sent, a.received + b.received}; }
  friend LinkBytes operator-(LinkBytes a, LinkBytes b) { return {a.sent - b.sent, a.received - b.received}; }
};

struct LinkTraffic {
  LinkBytes with_nodes = {};
  LinkBytes in_all = {};  ///< with clients, too

  friend LinkTraffic operator+(LinkTraffic a, LinkTraffic b) {
    return {a.with_nodes + b.with_nodes, a.in_all + b.in_all};
  }
  friend LinkTraffic operator-(LinkTraffic a, LinkTraffic b) {
    return {a.with_nodes - b.with_nodes, a.in_all - b.in_all};
  }
};

}  // namespace walrus::io
