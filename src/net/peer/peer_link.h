// The link from this loop to one other node: a connection that is opened when it is first needed, and the calls that
// wait for their replies.
//
// Happy path: the first message connects and says hello. Messages sent meanwhile wait, bounded, until the other side
// has accepted the hello. A reply finds its call by id.
//
// Failure: when no connection can be made, all waiting messages fail with kUnavailable, and so do new ones until the
// pause before the next attempt is over (kPeerReconnectMin, doubled up to kPeerReconnectMax). When it breaks,
// calls of which no byte had left fail with kUnavailable, the others with kOutcomeUnknown.
//
// Loop thread only. A reply never runs inside send() or call().
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include "io/asio_loop.h"
#include "io/transport.h"
#include "net/peer/former_addresses.h"
#include "net/peer/peer_connection.h"
#include "net/peer/peer_identity.h"
#include "net/peer/peer_lookup.h"
#include "net/socket.h"
#include "net/tls_port.h"

namespace walrus::net {

/// Another node has refused this one. `own_fault`: a member of our own cluster, or of the one that we want to join,
/// refuses our identity, so trying again is pointless.
struct PeerRefusal {
  std::string address;
  Error error;
  bool own_fault = false;
  bool foreign_cluster = false;
  bool reached_itself = false;
  Uuid cluster_id = {};  ///< of the node that was reached, if it has said so
};

/// What the links of one transport share.
struct PeerLinkContext {
  io::AsioLoop& loop;
  std::uint32_t channel = 0;
  PeerIdentity self;
  PeerConnectionOptions connection;
  io::Duration connect_timeout = limits::kPeerConnectTimeout;
  IdentityCheck identity_check;
  std::function<void(const PeerRefusal&)> on_refused;
  /// Null: without TLS. If the port also accepts plaintext, a node without TLS is reached in plaintext.
  const TlsPort* tls = nullptr;
  std::shared_ptr<const PeerAdmission> admission;
  FormerAddresses* former = nullptr;  ///< null: any address may be called
  std::shared_ptr<KnownAddresses> known_addresses;
  std::function<void(NodeId)> on_corrupt_frame;
};

class PeerLink : public std::enable_shared_from_this<PeerLink> {
 public:
  /// `node` is the node to reach; 0: any node at `address`. `context` outlives the link.
  PeerLink(PeerLinkContext& context, NodeId node, std::string address);

  void send(io::Message message);
  void call(io::Message message, io::Duration timeout, io::Reply reply);
  void set_address(const std::string& address);
  /// Fails what is in flight, as when the connection breaks.
  void hang_up(const std::string& why) { give_up({ErrorCode::kUnavailable, why}); }
  /// Fails what is in flight; no reply is lost.
  void close(const std::string& why);

  bool connected() const { return state_ == State::kReady; }
  bool is_backlogged() { return connected() && connection_->is_backlogged(); }
  bool has_queue() { return connected() && connection_->has_queue(); }
  bool is_congested() { return connected() && connection_->is_congested(); }
  /// See io::Transport::diagnose().
  io::LinkDiagnosis diagnose();

 private:
  enum class State : std::uint8_t { kIdle, kConnecting, kHello, kReady };
  struct Waiting {
    std::uint64_t call_id;  // 0: one way
    io::Message message;
  };
  struct Call {
    io::Reply reply;
    io::Timer timer;
  };

  /// Queues or sends; an error means that the message will not be sent, for certain.
  Status dispatch(std::uint64_t call_id, io::Message message);
  /// REQUIRES: kReady.
  Status write(std::uint64_t call_id, io::Message message);
  Status share_former_addresses();
  void connect();
  using Endpoints = NameLookup::Endpoints;
  void connect_to(const Endpoints& endpoints, bool with_tls);
  void agree_on_tls(const Endpoints& endpoints);
  /// `has_certificate`: the other node has shown one of the nodes' CA.
  void say_hello(bool has_certificate);
  void on_challenge(const io::Message& message);
  void on_frame(protocol::PeerFrameKind kind, std::uint64_t call_id, io::Message message);
  void on_hello_reply(const io::Message& message);
  void on_ready();
  void on_reply(std::uint64_t call_id, io::Message message);
  void on_timeout(std::uint64_t call_id);
  /// Returns to kIdle and delays the next attempt to connect; everything in flight fails.
  void give_up(const Error& why);
  void log_failure();
  void fail_calls(const Error& unsent_error);
  void finish(std::uint64_t call_id, Result<io::Message> result);

  PeerLinkContext& context_;
  const NodeId node_;
  std::string address_;
  State state_ = State::kIdle;
  std::uint64_t attempt_ = 0;  // number of the attempt to connect; identifies late events of an earlier one
  std::shared_ptr<boost::asio::ip::tcp::socket> dialing_;
  std::shared_ptr<Socket> connecting_;  // connected, but the hello is not sent yet
  PeerLookup lookup_;
  std::shared_ptr<PeerConnection> connection_;
  ProofTranscript transcript_;
  bool has_certificate_ = false;
  io::Timer connect_timer_;
  io::TimePoint retry_at_{};
  io::Duration pause_{};
  std::string last_failure_;       // with the node and its address
  std::string last_cause_;         // without them
  io::TimePoint heard_at_{};       // the last frame, or the start of the connection
  io::TimePoint stopped_until_{};  // the other process is known not to run
  std::optional<io::TimePoint> failing_since_;
  std::optional<io::TimePoint> logged_at_;  // when the current run of failures was last logged
  std::size_t shared_version_ = 0;          // of the former addresses that were sent on this connection

  std::deque<Waiting> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::unordered_map<std::uint64_t, Call> calls_;
  std::uint64_t next_call_ = 1;
};

/// Convert an error to an ERROR_REPLY message, and such a message back to its error.
io::Message error_message(const Error& error);
Result<io::Message> result_of_reply(io::Message message);

}  // namespace walrus::net
