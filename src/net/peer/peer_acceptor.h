// The internal port of a node: accepts connections, reads each caller's hello, accepts or refuses it, and hands the
// connection to the transport of its channel, on that transport's loop.
//
// It refuses, with a reason: a caller that lacks a required proof (peer_admission.h), a member of another cluster, a
// caller that wants to reach another node, a caller with our own node id, a disk that the metadata does not know under
// this node id, and a second live process of one node id (another boot id while connections of the first are alive: a
// copied data directory). A restarted process looks like that for a moment; it is told to try again until the old
// connections are gone, at most kPeerConflictLimit.
//
// Node loop thread only. The transports outlive the acceptor, and the callbacks that it posts to them.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <unordered_map>
#include <vector>

#include "io/asio_loop.h"
#include "io/log_rate_limiter.h"
#include "net/peer/peer_handshake.h"
#include "net/peer/peer_identity.h"
#include "net/peer/peer_transport.h"
#include "net/tcp_acceptor.h"

namespace walrus::net {

/// Knows from live connections which process has a node id. Pure; time comes in as an argument.
class LiveProcesses {
 public:
  explicit LiveProcesses(io::Duration conflict_limit = limits::kPeerConflictLimit) : conflict_limit_(conflict_limit) {}

  /// kUnavailable: perhaps a restart, try again. kIdentityRefused: two processes of the node are alive.
  Status admit(NodeId node, const Uuid& boot_id, io::TimePoint now);
  void opened(NodeId node, const Uuid& boot_id);
  void closed(NodeId node, const Uuid& boot_id);

 private:
  struct Process {
    Uuid boot_id;
    std::size_t connections = 0;
    Uuid rival;  // boot id of a second process with this node id; nil when there is none
    io::TimePoint rival_since{};
  };
  io::Duration conflict_limit_;
  std::unordered_map<NodeId, Process> processes_;
};

struct PeerAcceptorOptions {
  IdentityCheck identity_check;
  /// Called when a member of a cluster connects while this node is part of none.
  std::function<void(const PeerIdentity& member)> on_member_calls;
  /// Called with the address of a refused member of another cluster that expects one of its own members here.
  std::function<void(const std::string& address)> on_foreign_call;
  /// Null: without TLS. It outlives the acceptor. A caller without a valid certificate learns and changes nothing.
  const TlsPort* tls = nullptr;
  std::shared_ptr<const PeerAdmission> admission = std::make_shared<PeerAdmission>();
  io::Duration hello_timeout = limits::kPeerConnectTimeout;
  io::Duration conflict_limit = limits::kPeerConflictLimit;
};

class PeerAcceptor {
 public:
  /// `shards` by number; channel 0 is the node's.
  PeerAcceptor(io::AsioLoop& loop, std::unique_ptr<TcpAcceptor> acceptor, PeerIdentity self, PeerTransport& node,
               std::vector<PeerTransport*> shards, PeerAcceptorOptions options);
  ~PeerAcceptor();
  PeerAcceptor(const PeerAcceptor&) = delete;
  PeerAcceptor& operator=(const PeerAcceptor&) = delete;

  void start();
  void stop();
  void set_cluster_id(const Uuid& cluster_id) { self_.cluster_id = cluster_id; }
  std::uint16_t port() const { return acceptor_->port(); }

 private:
  void greet(AcceptedSocket accepted);
  void respond(PeerHandshake& handshake, const PeerHandshake::Caller& caller);
  Status judge(const PeerIntroduction& introduction);
  void welcome(AcceptedSocket socket, PeerIntroduction introduction);
  PeerTransport& transport_of(std::uint32_t channel);

  io::AsioLoop& loop_;
  std::unique_ptr<TcpAcceptor> acceptor_;
  PeerIdentity self_;
  PeerTransport& node_;
  std::vector<PeerTransport*> shards_;
  PeerAcceptorOptions options_;
  std::shared_ptr<LiveProcesses> live_;
  std::set<std::shared_ptr<PeerHandshake>> handshakes_;
  io::LogRateLimiter warnings_;
};

}  // namespace walrus::net
