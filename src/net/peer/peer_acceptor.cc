#include "net/peer/peer_acceptor.h"

#include <fmt/core.h>

#include <utility>

#include "base/log.h"
#include "io/message.h"

namespace walrus::net {

// Two processes of one node id.

Status LiveProcesses::admit(NodeId node, const Uuid& boot_id, io::TimePoint now) {
  const auto found = processes_.find(node);
  if (found == processes_.end() || found->second.boot_id == boot_id) return {};
  Process& first = found->second;
  if (first.rival != boot_id) {
    first.rival = boot_id;
    first.rival_since = now;
  }
  if (now - first.rival_since <= conflict_limit_) {
    return fail(ErrorCode::kUnavailable,
                fmt::format("connections of an earlier process of node {} are still open", node));
  }
  return fail(ErrorCode::kIdentityRefused,
              fmt::format("another process of node {} is alive; was its data directory copied?", node));
}

void LiveProcesses::opened(NodeId node, const Uuid& boot_id) {
  Process& process = processes_[node];
  if (process.boot_id != boot_id) process = {.boot_id = boot_id, .connections = 0};
  ++process.connections;
}

void LiveProcesses::closed(NodeId node, const Uuid& boot_id) {
  const auto found = processes_.find(node);
  if (found == processes_.end() || found->second.boot_id != boot_id) return;
  if (--found->second.connections == 0) processes_.erase(found);
}

// The port.

PeerAcceptor::PeerAcceptor(io::AsioLoop& loop, std::unique_ptr<TcpAcceptor> acceptor, PeerIdentity self,
                           PeerTransport& node, std::vector<PeerTransport*> shards, PeerAcceptorOptions options)
    : loop_(loop),
      acceptor_(std::move(acceptor)),
      self_(std::move(self)),
      node_(node),
      shards_(std::move(shards)),
      options_(std::move(options)),
      live_(std::make_shared<LiveProcesses>(options_.conflict_limit)) {}

PeerAcceptor::~PeerAcceptor() { stop(); }

void PeerAcceptor::start() {
  acceptor_->start([this](AcceptedSocket accepted) { greet(std::move(accepted)); });
}

void PeerAcceptor::stop() {
  acceptor_->stop();
  for (const auto& handshake : std::exchange(handshakes_, {})) handshake->close();
}

void PeerAcceptor::greet(AcceptedSocket accepted) {
  if (handshakes_.size() >= limits::kMaxPeerHandshakes) return;
  const auto handshake =
      std::make_shared<PeerHandshake>(loop_, std::move(accepted), options_.tls, options_.admission->rules());
  handshakes_.insert(handshake);
  handshake->start(
      options_.hello_timeout, [this, weak = std::weak_ptr(handshake)](Result<PeerHandshake::Caller> caller) {
        const auto done = weak.lock();
        handshakes_.erase(done);
        if (caller) return respond(*done, *caller);
        const std::string line = fmt::format("{} on the internal port: {}", done->remote(), caller.error().detail);
        const bool untrusted = caller.error().code == ErrorCode::kNotAllowed;
        if (untrusted && warnings_.due(line, loop_.now())) log::warn("refused {}", line);
        if (!untrusted) log::debug("{}", line);
        done->close();
      });
}

void PeerAcceptor::respond(PeerHandshake& handshake, const PeerHandshake::Caller& caller) {
  auto introduction = read_hello(caller.hello);
  if (introduction) introduction->is_proven = caller.is_proven;
  const Status verdict = introduction ? judge(*introduction) : fail(introduction.error());
  if (!verdict &&
      (verdict.error().code == ErrorCode::kIdentityRefused || verdict.error().code == ErrorCode::kNotAllowed)) {
    const std::string line =
        fmt::format("node {} from {}: {}", caller.hello.node_id(), handshake.remote(), verdict.error().detail);
    if (warnings_.due(line, loop_.now())) log::warn("refused {}", line);
  }
  peer::HelloReply reply = make_hello_reply(self_, verdict);
  reply.set_proof(caller.own_proof);
  // Until the cluster has a secret, a member is known by its disk id.
  if (!verdict && !caller.is_proven && options_.admission->requires_proof()) reply.clear_disk_id();
  if (handshake.send(io::make_message(peer::HELLO_REPLY, reply)) && verdict) {
    welcome(handshake.release(), std::move(*introduction));
  } else {
    handshake.close();
  }
}

Status PeerAcceptor::judge(const PeerIntroduction& introduction) {
  if (self_.cluster_id.is_nil() && !introduction.guest() && options_.on_member_calls) {
    options_.on_member_calls(introduction.identity);
  }
  const bool is_foreign = are_different_clusters(self_.cluster_id, introduction.identity.cluster_id);
  if (is_foreign && introduction.expected_node != NodeId() && options_.on_foreign_call) {
    options_.on_foreign_call(introduction.identity.peer_address);
  }
  WALRUS_TRY(check_introduction(self_, introduction));
  WALRUS_TRY(check_proof(*options_.admission->rules(), introduction));
  Status known;
  if (options_.identity_check) {
    known = options_.identity_check(introduction.identity.node_id, introduction.identity.disk_id,
                                    introduction.identity.metadata_level);
  }
  // A guest (a node that has not joined yet) may ask to replace a disk that was lost.
  const bool may_ask = introduction.guest() && !known && known.error().code == ErrorCode::kUnavailable;
  if (!known && !may_ask) return known;
  return live_->admit(introduction.identity.node_id, introduction.identity.boot_id, loop_.now());
}

void PeerAcceptor::welcome(AcceptedSocket socket, PeerIntroduction introduction) {
  PeerTransport& transport = transport_of(introduction.channel);
  std::move_only_function<void()> closed = [] {};
  if (!introduction.guest()) {
    const NodeId node = introduction.identity.node_id;
    const Uuid boot_id = introduction.identity.boot_id;
    live_->opened(node, boot_id);
    closed = [&loop = loop_, live = live_, node, boot_id] {
      loop.post([live, node, boot_id] { live->closed(node, boot_id); });
    };
  }
  transport.loop().post([&transport, socket = std::move(socket), introduction = std::move(introduction),
                         closed = std::move(closed)]() mutable {
    transport.adopt(std::move(socket), std::move(introduction), std::move(closed));
  });
}

PeerTransport& PeerAcceptor::transport_of(std::uint32_t channel) {
  if (channel == io::Channel::kNode || shards_.empty()) return node_;
  return *shards_[(channel - 1) % shards_.size()];
}

}  // namespace walrus::net
