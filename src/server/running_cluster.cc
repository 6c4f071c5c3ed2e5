#include "server/running_cluster.h"

#include <cstddef>

#include "base/limits.h"
#include "io/asio_loop.h"
#include "net/peer/peer_transport.h"
#include "server/identity.h"
#include "server/node_options.h"
#include "server/node_security.h"

namespace walrus::server {

Result<std::optional<std::string>> find_running_cluster(const Config& config) {
  std::optional<std::string> found;
  if (config.join.empty()) return found;
  WALRUS_ASSIGN(const auto security, NodeSecurity::open(config));
  io::AsioLoop loop("join addresses");
  const auto new_id = [&loop] { return Uuid(loop.random(), loop.random()); };
  // The caller names a cluster that does not exist, so every member refuses it, and none takes it for a new node.
  const net::PeerIdentity self = peer_identity(config, Identity{config.node_id, new_id(), new_id()}, new_id(),
                                               config.peer_address(config.raft_port), config.test_copy);
  const auto on_refused = [&found](const net::PeerRefusal& refusal) {
    if (refusal.foreign_cluster) found = refusal.address;
  };
  std::size_t unanswered = config.join.size();
  net::PeerTransport transport(loop, self, {.on_refused = on_refused, .tls = security->certificates().calls_nodes()});
  loop.post([&] {
    for (const std::string& address : config.join) {
      transport.call_address(address, {.type = peer::PING}, limits::kPeerConnectTimeout,
                             [&](const Result<io::Message>&) {
                               if (--unanswered == 0) loop.stop();
                             });
    }
  });
  loop.run();
  return found;
}

}  // namespace walrus::server
