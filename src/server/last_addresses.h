// Remembers the addresses of the names that a node listens on or dials, so that it can start while the name server is
// down. Blocking; one thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "io/asio_loop.h"
#include "io/file.h"
#include "net/peer/peer_lookup.h"
#include "net/tcp_acceptor.h"
#include "server/listen_host.h"

namespace walrus::server {

class LastAddresses {
 public:
  /// `directory` is the node's. A file that is missing or damaged remembers nothing.
  LastAddresses(io::Disk& disk, const std::string& directory, NameLookup names);

  /// `host` itself, unless it is a name that cannot be looked up now, and has had an address before.
  std::string host_to_bind(const std::string& host);
  /// As those of net::TcpAcceptor, on host_to_bind().
  auto open(io::AsioLoop& loop, const std::string& host, std::uint16_t port) {
    return net::TcpAcceptor::open(loop.context(), host_to_bind(host), port);
  }
  auto bind(io::AsioLoop& loop, const std::string& host, std::uint16_t port) {
    return net::TcpAcceptor::bind(loop.context(), host_to_bind(host), port);
  }
  /// For the node's transports. Their lookups are remembered on `loop`. A test copy begins without addresses, since
  /// they are those of its original.
  std::shared_ptr<net::KnownAddresses> of_peers(io::Loop& loop, bool is_test_copy);

 private:
  void note(const std::string& name, const std::string& address);

  io::Disk& disk_;
  const std::string path_;
  const NameLookup names_;
  std::map<std::string, std::string> addresses_;  // by name
};

}  // namespace walrus::server
