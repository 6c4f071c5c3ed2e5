#include "net/peer/peer_transport.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/log.h"

namespace walrus::net {

using protocol::PeerFrameKind;

struct PeerTransport::Inbound {
  PeerIntroduction introduction;
  std::shared_ptr<PeerConnection> connection;
  std::move_only_function<void()> closed;
};

namespace {

/// The call moves a cursor: records whose reply is not sent are lost, or redelivered much later.
bool consumes_records(std::uint16_t type) { return type == peer::TAKE || type == peer::GROUP; }

/// Sends the reply to a call of this type; the connection may be gone.
void send_reply(const std::weak_ptr<PeerConnection>& weak, std::uint64_t call_id, std::uint16_t type,
                Result<io::Message> result) {
  const auto connection = weak.lock();
  if (!connection || !connection->is_open()) return;
  // The queue is full of replies to a node that reads much at once. That node can repeat this call.
  if (result && !result->body.empty() && !consumes_records(type) && !connection->has_capacity(result->body.size())) {
    result = fail(ErrorCode::kOutcomeUnknown, "queue to the node is full");
  }
  Status sent =
      connection->send(PeerFrameKind::kReply, call_id, result ? std::move(*result) : error_message(result.error()));
  if (!sent && sent.error().code == ErrorCode::kTooLarge) {
    sent = connection->send(PeerFrameKind::kReply, call_id, error_message(sent.error()));
  }
  if (!sent) connection->abort("a reply cannot be sent: " + sent.error().message());
}

}  // namespace

PeerTransport::PeerTransport(io::AsioLoop& loop, PeerIdentity self, PeerTransportOptions options)
    : context_{.loop = loop,
               .channel = options.channel,
               .self = std::move(self),
               .connection = options.connection,
               .connect_timeout = options.connect_timeout,
               .identity_check = std::move(options.identity_check),
               .on_refused = std::move(options.on_refused),
               .tls = options.tls,
               .admission = std::move(options.admission),
               .former = options.former,
               .known_addresses = std::move(options.known_addresses),
               .on_corrupt_frame = std::move(options.on_corrupt_frame)} {}

PeerTransport::~PeerTransport() { stop(); }

void PeerTransport::set_handler(io::Transport::Handler handler) { handler_ = std::move(handler); }

void PeerTransport::set_cluster_id(const Uuid& cluster_id) { context_.self.cluster_id = cluster_id; }

void PeerTransport::stop() {
  if (std::exchange(stopped_, true)) return;
  for (Links* const links : {&links_, &background_links_}) {
    for (const auto& [node, link] : std::exchange(*links, {})) link->close("this node is stopping");
  }
  for (const auto& link : std::exchange(guests_, {})) link->close("this node is stopping");
  for (const auto& inbound : std::exchange(inbound_, {})) inbound->connection->close();
}

void PeerTransport::mark_replies() {
  for (const auto& inbound : inbound_) inbound->connection->mark_end();
}

bool PeerTransport::replying() const {
  return std::ranges::any_of(inbound_, [](const auto& inbound) { return !inbound->connection->reached_end(); });
}

// To other nodes.

void PeerTransport::set_address(NodeId node, const std::string& host_port) {
  if (stopped_) return;
  // A replaced disk may have connected before this node had metadata. Its next attempt tells it why it is refused.
  std::erase_if(inbound_, [&](const std::shared_ptr<Inbound>& inbound) {
    const PeerIdentity& caller = inbound->introduction.identity;
    if (caller.node_id != node || !context_.identity_check) return false;
    const Status known = context_.identity_check(node, caller.disk_id, caller.metadata_level);
    if (known || known.error().code != ErrorCode::kIdentityRefused) return false;
    inbound->connection->close();
    context_.loop.post([inbound] { inbound->closed(); });
    return true;
  });
  for (Links* const links : {&links_, &background_links_}) {
    auto& link = (*links)[node];
    if (link) {
      link->set_address(host_port);
    } else {
      link = std::make_shared<PeerLink>(context_, node, host_port);
    }
  }
}

void PeerTransport::forget(NodeId node) {
  std::erase_if(inbound_, [&](const std::shared_ptr<Inbound>& inbound) {
    // A guest with this node id may be the node's replacement, which has another disk and asks to join.
    if (inbound->introduction.guest() || inbound->introduction.identity.node_id != node) return false;
    inbound->connection->close();
    context_.loop.post([inbound] { inbound->closed(); });
    return true;
  });
  for (Links* const links : {&links_, &background_links_}) {
    if (const auto gone = links->extract(node)) gone.mapped()->close("the node is no longer part of the cluster");
  }
}

void PeerTransport::hang_up(NodeId node, const std::string& why) {
  for (Links* const links : {&links_, &background_links_}) {
    if (const auto found = links->find(node); found != links->end()) found->second->hang_up(why);
  }
}

void PeerTransport::send(NodeId to, io::Message message) {
  if (const auto found = links_.find(to); found != links_.end()) found->second->send(std::move(message));
}

void PeerTransport::call(NodeId to, io::Message message, io::Duration timeout, io::Reply reply) {
  Links& links = message.is_background ? background_links_ : links_;
  const auto found = links.find(to);
  if (found != links.end()) {
    found->second->call(std::move(message), timeout, std::move(reply));
    return;
  }
  context_.loop.post([to, reply = std::move(reply)]() mutable {
    reply(fail(ErrorCode::kUnavailable, fmt::format("no address of node {} is known", to)));
  });
}

void PeerTransport::call_address(const std::string& host_port, io::Message message, io::Duration timeout,
                                 io::Reply reply) {
  const auto link = std::make_shared<PeerLink>(context_, NodeId(), host_port);
  if (!stopped_) guests_.insert(link);
  link->call(std::move(message), timeout,
             [this, weak = std::weak_ptr(link), reply = std::move(reply)](Result<io::Message> result) mutable {
               if (const auto done = weak.lock(); done && guests_.erase(done) > 0) done->close("done");
               reply(std::move(result));
             });
}

bool PeerTransport::connected(NodeId node) const {
  const auto found = links_.find(node);
  return found != links_.end() && found->second->connected();
}

bool PeerTransport::is_backlogged(NodeId node) {
  const auto found = links_.find(node);
  return found != links_.end() && found->second->is_backlogged();
}

bool PeerTransport::has_queue(NodeId node) {
  const auto found = links_.find(node);
  return found != links_.end() && found->second->has_queue();
}

bool PeerTransport::is_congested() {
  return std::ranges::any_of(links_, [](const auto& link) { return link.second->is_congested(); }) ||
         std::ranges::any_of(inbound_, [](const auto& inbound) { return inbound->connection->is_congested(); });
}

io::LinkTraffic PeerTransport::traffic() const {
  return {.with_nodes = PeerConnection::bytes_of_thread(), .in_all = Socket::bytes_of_thread()};
}

io::LinkDiagnosis PeerTransport::diagnose(NodeId node) {
  const auto found = links_.find(node);
  return found != links_.end() ? found->second->diagnose() : io::LinkDiagnosis{.cause = "its address is not known"};
}

// From other nodes.

void PeerTransport::adopt(AcceptedSocket socket, PeerIntroduction introduction,
                          std::move_only_function<void()> closed) {
  if (stopped_) {
    closed();
    return;
  }
  if (context_.former != nullptr && (introduction.guest() || !context_.self.test_copy.empty())) {
    context_.former->note_newcomer(introduction.identity.peer_address);
  } else if (context_.former != nullptr) {
    context_.former->note_member(introduction.identity.peer_address);
  }
  auto inbound = std::make_shared<Inbound>();
  inbound->introduction = std::move(introduction);
  inbound->closed = std::move(closed);
  inbound->connection = std::make_shared<PeerConnection>(
      context_.loop, std::make_shared<Socket>(std::move(socket), context_.loop.context()), context_.connection);
  inbound_.insert(inbound);
  const auto name = split_address(inbound->introduction.identity.peer_address);
  if (name && !inbound->introduction.guest()) {
    context_.known_addresses->note_caller(name->first, inbound->connection->socket().other_address());
  }
  const std::weak_ptr weak = inbound;
  inbound->connection->start({.on_frame =
                                  [this, weak](PeerFrameKind kind, std::uint64_t call_id, io::Message message) {
                                    if (const auto self = weak.lock()) {
                                      on_message(self, kind, call_id, std::move(message));
                                    }
                                  },
                              .on_closed =
                                  [this, weak](const Error& why) {
                                    const auto self = weak.lock();
                                    if (!self) return;
                                    const NodeId node = self->introduction.identity.node_id;
                                    log::debug("connection of node {} ended: {}", node, why.detail);
                                    if (why.code == ErrorCode::kCorrupt) context_.on_corrupt_frame(node);
                                    inbound_.erase(self);
                                    self->closed();
                                  }});
}

void PeerTransport::on_message(const std::shared_ptr<Inbound>& inbound, PeerFrameKind kind, std::uint64_t call_id,
                               io::Message message) {
  if (kind == PeerFrameKind::kReply) return;  // nothing is asked on a connection that another node opened
  if (PeerIntroduction& caller = inbound->introduction; !caller.is_proven && context_.admission->requires_proof()) {
    // The connection may be older than the cluster's first user. Only members keep theirs.
    caller.is_proven =
        !caller.guest() && context_.admission->rules()->is_member(caller.identity.node_id, caller.identity.disk_id);
    if (!caller.is_proven) return inbound->connection->abort("the node has not proved the cluster's secret");
  }
  io::Reply reply;
  if (kind == PeerFrameKind::kCall) {
    reply = [weak = std::weak_ptr(inbound->connection), call_id, type = message.type](Result<io::Message> result) {
      send_reply(weak, call_id, type, std::move(result));
    };
    if (consumes_records(message.type) && inbound->connection->congested()) {
      return reply(fail(ErrorCode::kOverloaded, "too many replies to the node are under way"));
    }
    message.caller = inbound;
  }
  if (inbound->introduction.guest() && message.type != peer::JOIN) {
    if (reply) reply(fail(ErrorCode::kIdentityRefused, "a node must join before it may ask for anything else"));
    return;
  }
  if (message.type == peer::FORMER_ADDRESSES) {
    if (context_.former != nullptr) context_.former->adopt(message.body.view());
    if (reply) reply(io::Message{.type = peer::FORMER_ADDRESSES});
  } else if (handler_) {
    handler_(inbound->introduction.identity.node_id, std::move(message), std::move(reply));
  } else if (reply) {
    reply(fail(ErrorCode::kUnavailable, "the node is starting"));
  }
}

}  // namespace walrus::net
