#include "server/running_cluster.h"

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <cstddef>
#include <functional>
#include <vector>

#include "base/limits.h"
#include "io/asio_loop.h"
#include "net/peer/peer_identity.h"
#include "net/peer/peer_transport.h"
#include "net/tcp_acceptor.h"
#include "server/identity.h"
#include "server/node_options.h"
#include "server/node_security.h"

namespace walrus::server {
namespace {

bool accepts_connections(const std::string& address) {
  using boost::asio::ip::tcp;
  const auto parts = net::split_address(address);
  if (!parts) return false;
  boost::asio::io_context context;
  boost::system::error_code unknown_name;
  const auto endpoints = tcp::resolver(context).resolve(parts->first, std::to_string(parts->second), unknown_name);
  tcp::socket socket(context);
  bool is_accepted = false;
  boost::asio::async_connect(
      socket, endpoints,
      [&is_accepted](const boost::system::error_code& error, const tcp::endpoint&) { is_accepted = !error; });
  context.run_for(limits::kPeerConnectTimeout);
  return is_accepted;
}

/// Asks all addresses at once, and leaves out the nodes that wait to join. Members come first.
std::vector<RunningNode> ask_join_addresses(const Config& config, const net::TlsPort* tls) {
  io::AsioLoop loop("join addresses");
  const auto new_id = [&loop] { return Uuid(loop.random(), loop.random()); };
  // The caller names a cluster that does not exist, so every member refuses it, and none takes it for a new node.
  const net::PeerIdentity self = peer_identity(config, Identity{config.node_id, new_id(), new_id()}, new_id(),
                                               config.peer_address(config.raft_port), config.test_copy);
  std::vector<RunningNode> nodes;
  const auto on_refused = [&nodes](const net::PeerRefusal& refusal) {
    if (refusal.foreign_cluster) nodes.insert(nodes.begin(), {.address = refusal.address, .failure = ""});
  };
  std::size_t unanswered = config.join.size();
  const auto on_reply = [&](const std::string& address, const Result<io::Message>& reply) {
    const bool may_be_member = !reply && address != self.peer_address && !net::says_it_waits_to_join(reply.error());
    if (may_be_member) nodes.push_back({.address = address, .failure = reply.error().message()});
    if (--unanswered == 0) loop.stop();
  };
  net::PeerTransport transport(loop, self, {.on_refused = on_refused, .tls = tls});
  loop.post([&] {
    for (const std::string& address : config.join) {
      transport.call_address(address, {.type = peer::PING}, limits::kPeerConnectTimeout,
                             std::bind_front(on_reply, address));
    }
  });
  loop.run();
  return nodes;
}

}  // namespace

Result<std::optional<RunningNode>> find_running_cluster(const Config& config) {
  if (config.join.empty()) return std::nullopt;
  WALRUS_ASSIGN(const auto security, NodeSecurity::open(config));
  for (const RunningNode& node : ask_join_addresses(config, security->certificates().calls_nodes())) {
    // A test copy may have the addresses of its original, whose nodes do not answer it.
    if (node.failure.empty() || (config.test_copy.empty() && accepts_connections(node.address))) return node;
  }
  return std::nullopt;
}

}  // namespace walrus::server
