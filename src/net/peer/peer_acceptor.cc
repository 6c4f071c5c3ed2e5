#include "net/peer/peer_acceptor.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>
#include <utility>

#include "base/log.h"
#include "io/message.h"
#include "net/socket.h"
#include "protocol/peer_frame.h"

namespace walrus::net {

using protocol::PeerFrameKind;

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

// The first frame of a connection.

class PeerAcceptor::Handshake : public std::enable_shared_from_this<Handshake> {
 public:
  using Done = std::move_only_function<void(Result<peer::Hello>)>;

  Handshake(io::AsioLoop& loop, AcceptedSocket accepted, const TlsPort* tls)
      : loop_(loop), socket_(std::move(accepted), loop.context()), tls_(tls), input_(kMaxHelloBytes) {}

  void start(io::Duration timeout, Done done) {
    done_ = std::move(done);
    timer_ = loop_.after(timeout, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->finish(fail(ErrorCode::kUnavailable, "no hello in time"));
    });
    socket_.start();
    await();
  }

  /// The reply is small and the first thing on its connection: the socket accepts it at once, or is broken.
  bool reply(const peer::HelloReply& reply) {
    const io::Message message = io::make_message(peer::HELLO_REPLY, reply);
    const auto bytes = protocol::encode_peer_frame(
        {.type = message.type, .kind = PeerFrameKind::kOneWay, .call_id = 0, .header = message.header});
    if (!bytes) return false;
    const std::string_view all = *bytes;
    Socket::Error error;
    return socket_.write({&all, 1}, error) == all.size();
  }

  std::string remote() const { return socket_.other_address(); }
  AcceptedSocket release() { return socket_.release(); }

  void close() {
    socket_.close();
    timer_.cancel();
    done_ = nullptr;
  }

 private:
  static constexpr std::size_t kMaxHelloBytes = 4096;

  void await() {
    socket_.await_readable([self = shared_from_this()] {
      if (self->done_) self->receive();
    });
  }

  void receive() {
    if (tls_ != nullptr) {
      const Socket::Opening opening = socket_.open_as(*tls_);
      if (opening == Socket::Opening::kTooShort) return await();
      if (opening == Socket::Opening::kPlainRefused) return finish(fail(ErrorCode::kNotAllowed, "a node without TLS"));
      tls_ = nullptr;
    }
    Socket::Error error;
    const std::size_t size = socket_.read(std::span(input_).subspan(filled_), error);
    if (Socket::would_block(error)) {
      await();
      return;
    }
    if (error) {
      const bool untrusted = !socket_.distrust().empty();
      finish(fail(untrusted ? ErrorCode::kNotAllowed : ErrorCode::kUnavailable, socket_.why(error)));
      return;
    }
    filled_ += size;
    const std::string_view bytes(input_.data(), filled_);
    const auto whole = protocol::peer_frame_size(bytes);
    if (!whole || *whole > input_.size() || (*whole != 0 && bytes.size() > *whole)) {
      finish(fail(ErrorCode::kCorrupt, "not a hello"));
    } else if (*whole == 0 || bytes.size() < *whole) {
      await();
    } else {
      finish(read(bytes));
    }
  }

  static Result<peer::Hello> read(std::string_view bytes) {
    WALRUS_ASSIGN(const auto frame, protocol::decode_peer_frame(bytes));
    return io::parse_header<peer::Hello>({.type = frame.type, .header = std::string(frame.header)}, peer::HELLO);
  }

  void finish(Result<peer::Hello> hello) {
    timer_.cancel();
    if (auto done = std::exchange(done_, nullptr)) done(std::move(hello));
  }

  io::AsioLoop& loop_;
  Socket socket_;
  const TlsPort* tls_;  // null once it is known whether the caller uses TLS
  std::vector<char> input_;
  std::size_t filled_ = 0;
  io::Timer timer_;
  Done done_;
};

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
  const auto handshake = std::make_shared<Handshake>(loop_, std::move(accepted), options_.tls);
  handshakes_.insert(handshake);
  handshake->start(options_.hello_timeout, [this, weak = std::weak_ptr(handshake)](Result<peer::Hello> hello) {
    const auto done = weak.lock();
    handshakes_.erase(done);
    if (!hello) {
      const std::string line = fmt::format("{} on the internal port: {}", done->remote(), hello.error().detail);
      const bool untrusted = hello.error().code == ErrorCode::kNotAllowed;
      if (untrusted && warnings_.due(line, loop_.now())) log::warn("refused {}", line);
      if (!untrusted) log::debug("{}", line);
      done->close();
      return;
    }
    auto introduction = read_hello(*hello);
    const Status verdict = introduction ? judge(*introduction) : fail(introduction.error());
    if (!verdict && verdict.error().code == ErrorCode::kIdentityRefused) {
      const std::string line =
          fmt::format("node {} from {}: {}", hello->node_id(), done->remote(), verdict.error().detail);
      if (warnings_.due(line, loop_.now())) log::warn("refused {}", line);
    }
    const bool replied = done->reply(make_hello_reply(self_, verdict));
    if (verdict && replied) {
      welcome(done->release(), std::move(*introduction));
    } else {
      done->close();
    }
  });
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
