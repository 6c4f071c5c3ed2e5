// A port for clients of one protocol: accepts on the node's loop and assigns the connections to the shards round-robin.
// A client beyond the limit is refused and closed.
//
// Node loop thread only. The groups outlive the listener.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/limits.h"
#include "net/client/session_group.h"
#include "net/tcp_acceptor.h"

namespace walrus::net {

class Listener {
 public:
  struct Shard {
    SessionGroup* sessions = nullptr;
    MakeProtocol make_protocol;
    const TlsPort* tls = nullptr;  ///< null: connections have no TLS
  };

  /// Up to `max_refused` connections over the limit are kept open to send them an error; any more are closed at once.
  Listener(std::unique_ptr<TcpAcceptor> acceptor, std::vector<Shard> shards, std::shared_ptr<ConnectionCount> count,
           std::size_t max_connections = limits::kMaxConnections, std::size_t max_refused = 256);

  /// Connections wait for start() from now on, and are no longer refused. A port that is taken is left to start().
  void listen() { (void)acceptor_->listen(); }
  void start();
  void stop() { acceptor_->stop(); }
  void set_max_connections(std::size_t max) { max_connections_ = max; }
  /// The port may have `count` connections even if those of other ports have reached the limit, which they share.
  void guarantee_connections(std::size_t count) { guaranteed_ = count; }
  std::uint16_t port() const { return acceptor_->port(); }

 private:
  void deal(AcceptedSocket accepted);

  std::unique_ptr<TcpAcceptor> acceptor_;
  std::vector<Shard> shards_;
  std::shared_ptr<ConnectionCount> count_;
  std::size_t max_connections_;
  const std::size_t max_refused_;
  std::size_t guaranteed_ = 0;
  const PortToken token_ = std::make_shared<const char>();
  std::size_t next_ = 0;
};

}  // namespace walrus::net
