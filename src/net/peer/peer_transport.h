// io::Transport over TCP, for one loop: the node loop or a shard.
//
// Happy path: messages to a node leave on a connection that this transport opens (peer_link.h), and replies come back
// on it. Messages from other nodes come on the connections that they opened: the node's PeerAcceptor accepts these,
// reads the hello, and hands each to the transport of its channel by adopt(); replies go back on the same connection.
//
// Failure: as io/transport.h says. When kMaxPeerQueuedBytes of replies wait on a connection, more are replaced by
// kOutcomeUnknown. Replies with records that a cursor has passed are sent in any case; calls for such records are
// refused, before they are executed, while half as much waits.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>

#include "io/asio_loop.h"
#include "io/transport.h"
#include "net/peer/peer_connection.h"
#include "net/peer/peer_identity.h"
#include "net/peer/peer_link.h"
#include "net/tcp_acceptor.h"

namespace walrus::net {

struct PeerTransportOptions {
  std::uint32_t channel = io::Channel::kNode;
  PeerConnectionOptions connection;
  io::Duration connect_timeout = limits::kPeerConnectTimeout;
  /// Checks the node that responds against this loop's view of the metadata; may be empty.
  IdentityCheck identity_check;
  /// Another node has refused this one, or we have reached the wrong node.
  std::function<void(const PeerRefusal&)> on_refused;
  const TlsPort* tls = nullptr;       ///< as PeerLinkContext; outlives the transport
  FormerAddresses* former = nullptr;  ///< the same
  std::shared_ptr<const PeerAdmission> admission = std::make_shared<PeerAdmission>();
  std::shared_ptr<KnownAddresses> known_addresses = std::make_shared<KnownAddresses>();
  /// A frame of this node had a wrong checksum or length, which ends its connection.
  std::function<void(NodeId)> on_corrupt_frame = [](NodeId) {};
};

class PeerTransport final : public io::Transport {
 public:
  PeerTransport(io::AsioLoop& loop, PeerIdentity self, PeerTransportOptions options);
  ~PeerTransport() override;
  PeerTransport(const PeerTransport&) = delete;
  PeerTransport& operator=(const PeerTransport&) = delete;

  void set_handler(io::Transport::Handler handler) override;
  void set_address(NodeId node, const std::string& host_port) override;
  /// Also closes the connections that the node has opened: when it connects again it is told why it is refused.
  void forget(NodeId node) override;
  void send(NodeId to, io::Message message) override;
  void call(NodeId to, io::Message message, io::Duration timeout, io::Reply reply) override;
  void call_address(const std::string& host_port, io::Message message, io::Duration timeout, io::Reply reply) override;
  bool connected(NodeId node) const override;
  bool is_backlogged(NodeId node) override;
  bool has_queue(NodeId node) override;
  /// As PeerConnection::is_congested(), for some connection from or to another node.
  bool is_congested();
  io::LinkTraffic traffic() const override;
  io::LinkDiagnosis diagnose(NodeId node) override;

  void hang_up(NodeId node, const std::string& why) override;

  /// Called when the node has become part of a cluster. Until then it can connect only as a guest, to ask to join.
  void set_cluster_id(const Uuid& cluster_id);

  /// Takes over a connection whose hello was accepted. `closed` runs on this loop when it ends.
  void adopt(AcceptedSocket socket, PeerIntroduction introduction, std::move_only_function<void()> closed);

  /// Replies to other nodes that were queued when mark_replies() was called last are still on their way.
  bool replying() const;
  void mark_replies();
  /// Closes everything; calls in flight fail, later ones too. Idempotent.
  void stop();

  io::AsioLoop& loop() { return context_.loop; }

 private:
  /// A connection that another node opened.
  struct Inbound;
  using Links = std::unordered_map<NodeId, std::shared_ptr<PeerLink>>;

  void on_message(const std::shared_ptr<Inbound>& inbound, protocol::PeerFrameKind kind, std::uint64_t call_id,
                  io::Message message);

  PeerLinkContext context_;
  io::Transport::Handler handler_;
  Links links_;
  Links background_links_;                      // to the same nodes
  std::set<std::shared_ptr<PeerLink>> guests_;  // the links of call_address()
  std::set<std::shared_ptr<Inbound>> inbound_;
  bool stopped_ = false;
};

}  // namespace walrus::net
