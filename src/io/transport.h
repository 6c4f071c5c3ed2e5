// Messages between nodes. A transport belongs to one loop of one node (the node loop or a shard) and keeps at most one
// connection to the same-numbered channel of each other node, and one for background calls. Production:
// net/peer/peer_transport.h over TCP. Simulation: io/sim/sim_network.h.
//
// Guarantees: messages to one node on one channel arrive in the order of sending, each at most once, except that urgent
// messages overtake others that wait for a full link, and that background calls keep no order with the rest. Nothing is
// resent. A one-way message can be lost, with its connection or because the queue to that node was full. Calls (request
// and reply) tell the two failures apart:
//   kUnavailable     surely not executed: it was never put on a connection, or the queue to that node was full
//   kOutcomeUnknown  it was sent, and then the connection broke or the time ran out
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "io/link_bytes.h"
#include "io/loop.h"

namespace walrus::io {

/// Which loop of a node a message is for. A shard channel reaches the shard with that number modulo the receiver's
/// number of shards; a receiver hands a message on to the shard that owns its partition.
struct Channel {
  static constexpr std::uint32_t kNode = 0;  ///< Raft, membership, heartbeats
  static constexpr std::uint32_t shard(std::uint32_t k) { return k + 1; }
};

/// `header` is a serialized protobuf message (protocol/peer.proto) whose kind is `type`; `body` is opaque bytes.
struct Message {
  std::uint16_t type = 0;
  bool is_urgent = false;  ///< for the sender's queue; it is not transmitted
  /// For a call with a large reply. It has a connection of its own, where no other reply waits behind it.
  bool is_background = false;
  std::string header;
  SharedBytes body;
  /// For a received call: expires with the connection that would carry the reply. Nullopt if the
  /// transport cannot tell. Any thread.
  std::optional<std::weak_ptr<const void>> caller = {};
};

using Reply = std::move_only_function<void(Result<Message>)>;

/// What a transport knows of a node that does not answer.
struct LinkDiagnosis {
  /// The node's machine is reached, but refuses the connection or has a process that stands still. A firewall or a
  /// proxy can look the same.
  bool process_has_stopped = false;
  std::string cause = {};  ///< why there is no connection; may be empty
};

/// A link has a queue if bytes wait this long, beyond its round trip.
inline constexpr auto kLinkQueueDelay = std::chrono::milliseconds(40);

class Transport {
 public:
  /// Called for each message received. For a call, `reply` must be invoked exactly once, from this loop; for a plain
  /// send it is empty. An Error given to `reply` travels as an ErrorReply and is what the caller's Reply gets.
  using Handler = std::function<void(NodeId from, Message message, Reply reply)>;

  virtual ~Transport() = default;

  virtual void set_handler(Handler handler) = 0;

  /// Tells where a node listens; replaces an older address. An unknown node's messages fail with kUnavailable.
  virtual void set_address(NodeId node, const std::string& host_port) = 0;
  virtual void forget(NodeId node) = 0;
  /// Ends our connection to a node as if it had broken: calls in flight fail now. The next message connects again.
  virtual void hang_up(NodeId /*node*/, const std::string& /*why*/) {}

  /// One way; lost silently when the node cannot be reached. Raft tolerates that.
  virtual void send(NodeId to, Message message) = 0;

  /// Request and reply. `reply` runs on this loop, exactly once, never before the call returns.
  virtual void call(NodeId to, Message message, Duration timeout, Reply reply) = 0;

  /// A call to whoever listens at an address, on a connection of its own without identity: only for joining a cluster.
  virtual void call_address(const std::string& host_port, Message message, Duration timeout, Reply reply) = 0;

  /// True while a connection to `node` is open and has completed its hello.
  virtual bool connected(NodeId node) const = 0;
  /// Messages to `node` wait for the link, and it has carried some of their bytes within limits::kQuorumTimeout.
  virtual bool is_backlogged(NodeId /*node*/) { return false; }
  /// It is backlogged, and its messages take clearly longer than on an idle link. Ask about every kLinkQueueDelay.
  virtual bool has_queue(NodeId node) { return is_backlogged(node); }
  /// All that this loop has sent and received so far.
  virtual LinkTraffic traffic() const { return {}; }
  /// For a node that has left messages unanswered for a second. Call it several times a second.
  virtual LinkDiagnosis diagnose(NodeId /*node*/) { return {}; }
};

}  // namespace walrus::io
