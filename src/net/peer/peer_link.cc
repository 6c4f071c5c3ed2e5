#include "net/peer/peer_link.h"

#include <boost/asio/connect.hpp>

#include <algorithm>
#include <tuple>
#include <unordered_set>
#include <utility>

#include "base/log.h"
#include "io/log_rate_limiter.h"
#include "io/message.h"
#include "net/tcp_acceptor.h"

namespace walrus::net {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using protocol::PeerFrameKind;

namespace {

/// Longer than TCP waits before its first retransmission.
constexpr auto kStallShowsAfter = std::chrono::milliseconds(750);
/// Longer than the time from one attempt to connect to the evidence of the next.
constexpr auto kStoppedEvidenceLasts = std::chrono::seconds(2);

}  // namespace

io::Message error_message(const Error& error) {
  peer::ErrorReply reply;
  reply.set_error(static_cast<std::uint32_t>(error.code));
  reply.set_detail(error.detail);
  return io::make_message(peer::ERROR_REPLY, reply);
}

Result<io::Message> result_of_reply(io::Message message) {
  if (message.type != peer::ERROR_REPLY) return message;
  WALRUS_ASSIGN(const auto error, io::parse_header<peer::ErrorReply>(message, peer::ERROR_REPLY));
  return fail(error_from_number(static_cast<std::uint16_t>(error.error())), error.detail());
}

PeerLink::PeerLink(PeerLinkContext& context, NodeId node, std::string address)
    : context_(context), node_(node), address_(std::move(address)), lookup_(context.loop, *context.known_addresses) {}

void PeerLink::send(io::Message message) { std::ignore = dispatch(0, std::move(message)); }

void PeerLink::call(io::Message message, io::Duration timeout, io::Reply reply) {
  const std::uint64_t id = next_call_++;
  Status dispatched = dispatch(id, std::move(message));
  if (!dispatched) {
    context_.loop.post(
        [reply = std::move(reply), error = std::move(dispatched.error())]() mutable { reply(fail(std::move(error))); });
    return;
  }
  Call& call = calls_[id];
  call.reply = std::move(reply);
  call.timer = context_.loop.after(timeout, [weak = weak_from_this(), id] {
    if (const auto self = weak.lock()) self->on_timeout(id);
  });
}

Status PeerLink::dispatch(std::uint64_t call_id, io::Message message) {
  if (state_ == State::kReady) return write(call_id, std::move(message));
  if (state_ == State::kIdle) {
    if (context_.loop.now() < retry_at_) return fail(ErrorCode::kUnavailable, last_failure_);
    connect();
  }
  const std::size_t size = message.header.size() + message.body.size();
  if (!waiting_.empty() && waiting_bytes_ + size > context_.connection.max_queued_bytes) {
    return fail(ErrorCode::kUnavailable, "queue to " + address_ + " is full");
  }
  waiting_bytes_ += size;
  waiting_.push_back({call_id, std::move(message)});
  return {};
}

Status PeerLink::write(std::uint64_t call_id, io::Message message) {
  Status sent = context_.channel == io::Channel::kNode ? share_former_addresses() : Status();
  const auto kind = call_id == 0 ? PeerFrameKind::kOneWay : PeerFrameKind::kCall;
  if (sent) sent = connection_->send(kind, call_id, std::move(message));
  if (!sent) return fail(ErrorCode::kUnavailable, sent.error().message());
  return {};
}

/// Another copy must ban an address before it can learn it from this node's metadata.
Status PeerLink::share_former_addresses() {
  const std::size_t version = context_.former == nullptr || node_ == NodeId() ? 0 : context_.former->version();
  if (version == shared_version_) return {};
  // A call, which older nodes refuse cleanly. Nothing waits for its reply.
  WALRUS_TRY(
      connection_->send(PeerFrameKind::kCall, next_call_++,
                        {.type = peer::FORMER_ADDRESSES, .body = SharedBytes::copy_of(context_.former->text())}));
  shared_version_ = version;
  return {};
}

void PeerLink::set_address(const std::string& address) {
  if (address == address_) return;
  address_ = address;
  if (state_ != State::kIdle) give_up({ErrorCode::kUnavailable, "the node has moved to " + address});
  retry_at_ = {};
  pause_ = {};
}

void PeerLink::close(const std::string& why) {
  failing_since_.reset();
  give_up({ErrorCode::kUnavailable, why});
  retry_at_ = io::TimePoint::max();
}

/// The kernel of a frozen process still acknowledges what it is sent, so nothing has to be sent again. A TLS
/// handshake looks the same when the large reply to its first message is lost, so it only confirms earlier evidence.
io::LinkDiagnosis PeerLink::diagnose() {
  const io::TimePoint now = context_.loop.now();
  const Socket* const socket = connection_ ? &connection_->socket() : connecting_.get();
  const bool is_telling = connection_ || now < stopped_until_;
  if (socket != nullptr && is_telling && now - heard_at_ >= kStallShowsAfter && !socket->retransmits()) {
    stopped_until_ = now + kStoppedEvidenceLasts;
  }
  return {.process_has_stopped = now < stopped_until_, .cause = last_cause_};
}

// Connecting.

void PeerLink::connect() {
  state_ = State::kConnecting;
  const std::uint64_t attempt = ++attempt_;
  connect_timer_ = context_.loop.after(context_.connect_timeout, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self || self->state_ == State::kReady) return;
    const char* cause = "connecting takes too long";
    if (self->connecting_) cause = "the TLS handshake does not end, as when large packets are lost or the node hangs";
    if (self->lookup_.in_flight()) cause = "the name server does not answer";
    self->give_up({ErrorCode::kUnavailable, cause});
  });
  auto parts = split_address(address_);
  if (context_.former != nullptr && context_.former->is_banned(address_)) {
    parts = fail(ErrorCode::kUnavailable,
                 context_.self.test_copy.empty()
                     ? "not called, since this node may be a copy. If it has only moved, add that address to --join"
                     : "not called, since this node is a test copy");
  }
  if (!parts) {
    context_.loop.post([weak = weak_from_this(), attempt, error = parts.error()] {
      const auto self = weak.lock();
      if (self && self->attempt_ == attempt) self->give_up(error);
    });
    return;
  }
  error_code not_numeric;
  const auto numeric = asio::ip::make_address(parts->first, not_numeric);
  if (!not_numeric) {
    connect_to({tcp::endpoint(numeric, parts->second)}, context_.tls != nullptr);
    return;
  }
  lookup_.start(parts->first, parts->second, [this, attempt](const Result<Endpoints>& endpoints) {
    if (attempt_ != attempt || state_ != State::kConnecting) return;
    if (!endpoints) return give_up(endpoints.error());
    connect_to(*endpoints, context_.tls != nullptr);
  });
}

void PeerLink::connect_to(const Endpoints& endpoints, bool with_tls) {
  const auto socket = std::make_shared<tcp::socket>(context_.loop.context());
  dialing_ = socket;
  connecting_ = nullptr;
  // Asio accesses the socket once more when the attempt was given up.
  asio::async_connect(*socket, endpoints,
                      [weak = weak_from_this(), attempt = attempt_, socket, endpoints, with_tls](error_code error,
                                                                                                 const tcp::endpoint&) {
                        const auto self = weak.lock();
                        if (!self || self->attempt_ != attempt || self->state_ != State::kConnecting) return;
                        self->dialing_ = nullptr;
                        self->heard_at_ = self->context_.loop.now();
                        if (error == asio::error::connection_refused) {
                          self->stopped_until_ = self->heard_at_ + kStoppedEvidenceLasts;
                        }
                        if (error) return self->give_up({ErrorCode::kUnavailable, error.message()});
                        self->connecting_ = std::make_shared<Socket>(std::move(*socket));
                        self->connecting_->start();
                        if (with_tls) return self->agree_on_tls(endpoints);
                        self->say_hello(false);
                      });
}

void PeerLink::agree_on_tls(const Endpoints& endpoints) {
  const auto address = split_address(address_);
  connecting_->secure(*context_.tls->context(), address ? address->first : std::string());
  connecting_->shake_hands(
      [weak = weak_from_this(), attempt = attempt_, socket = connecting_, endpoints](const Status& agreed) {
        const auto self = weak.lock();
        if (!self || self->attempt_ != attempt || self->state_ != State::kConnecting) return;
        if (agreed) return self->say_hello(true);
        const bool untrusted = agreed.error().code == ErrorCode::kNotAllowed;
        if (!untrusted && self->context_.tls->takes_plain()) return self->connect_to(endpoints, false);
        const Error why{ErrorCode::kUnavailable, agreed.error().detail};
        if (untrusted && self->context_.on_refused) {
          self->context_.on_refused({.address = self->address_, .error = why});
        }
        self->give_up(why);
      });
}

void PeerLink::say_hello(bool has_certificate) {
  has_certificate_ = has_certificate;
  state_ = State::kHello;
  connection_ =
      std::make_shared<PeerConnection>(context_.loop, std::exchange(connecting_, nullptr), context_.connection);
  connection_->start({.on_frame =
                          [weak = weak_from_this()](PeerFrameKind kind, std::uint64_t call_id, io::Message message) {
                            if (const auto self = weak.lock()) self->on_frame(kind, call_id, std::move(message));
                          },
                      .on_closed =
                          [weak = weak_from_this()](const Error& why) {
                            const auto self = weak.lock();
                            if (!self) return;
                            if (why.code == ErrorCode::kCorrupt) self->context_.on_corrupt_frame(self->node_);
                            self->give_up(why);
                          }});
  peer::Hello hello = make_hello(context_.self, node_, context_.channel);
  if (!context_.admission->rules()->secrets.empty()) hello.set_nonce(new_nonce());
  io::Message message = io::make_message(peer::HELLO, hello);
  transcript_ = {.hello = message.header};
  std::ignore = connection_->send(PeerFrameKind::kOneWay, 0, std::move(message));
}

void PeerLink::on_challenge(const io::Message& message) {
  const auto challenge = io::parse_header<peer::Challenge>(message, peer::CHALLENGE);
  if (!challenge || !transcript_.challenge.empty()) return give_up({ErrorCode::kUnavailable, "a wrong challenge"});
  transcript_.challenge = challenge->nonce();
  std::ignore = connection_->send(
      PeerFrameKind::kOneWay, 0, io::make_message(peer::PROOF, transcript_.caller_proof(*context_.admission->rules())));
}

void PeerLink::on_frame(PeerFrameKind kind, std::uint64_t call_id, io::Message message) {
  heard_at_ = context_.loop.turn_time();
  stopped_until_ = {};
  if (state_ == State::kHello && message.type == peer::CHALLENGE) {
    on_challenge(message);
  } else if (state_ == State::kHello) {
    on_hello_reply(message);
  } else if (kind == PeerFrameKind::kReply) {
    on_reply(call_id, std::move(message));
  }  // the side that was called sends nothing else here
}

void PeerLink::on_hello_reply(const io::Message& message) {
  const auto reply = io::parse_header<peer::HelloReply>(message, peer::HELLO_REPLY);
  if (!reply) {
    give_up(reply.error());
    return;
  }
  Status verdict = check_hello_reply(context_.self, node_, *reply);
  if (is_of_other_copy(context_.self, *reply)) return give_up(verdict.error());
  const bool refused_by_them = !verdict && reply->error() != 0;
  if (const auto rules = context_.admission->rules(); verdict) {
    verdict = check_proof_of_reply(*rules, *reply, has_certificate_ || transcript_.is_answered(*rules, reply->proof()));
  }
  if (verdict && node_ != NodeId() && context_.identity_check) {
    verdict = context_.identity_check(node_, uuid_of_field(reply->disk_id()), std::max(1U, reply->metadata_level()));
  }
  if (verdict) {
    on_ready();
    return;
  }
  const bool identity = refused_by_them && verdict.error().code == ErrorCode::kIdentityRefused;
  const bool foreign = foreign_cluster(context_.self, *reply);
  const bool itself = verdict.error().code == ErrorCode::kConflict &&
                      NodeId(reply->node_id()) == context_.self.node_id &&
                      uuid_of_field(reply->disk_id()) == context_.self.disk_id;
  const PeerRefusal refusal{address_, verdict.error(), identity && !foreign,
                            foreign,  itself,          uuid_of_field(reply->cluster_id())};
  const bool perhaps_later = refused_by_them && verdict.error().code == ErrorCode::kUnavailable;
  if (context_.on_refused && !perhaps_later) context_.on_refused(refusal);
  // The calls of a joining node fail with the reason for its refusal. All other calls fail with kUnavailable.
  const bool guest = node_ == NodeId();
  if (verdict.error().code == ErrorCode::kNotAllowed) return give_up({ErrorCode::kUnavailable, verdict.error().detail});
  give_up(identity && guest && !foreign ? verdict.error() : Error{ErrorCode::kUnavailable, verdict.error().message()});
}

void PeerLink::on_ready() {
  state_ = State::kReady;
  connect_timer_.cancel();
  pause_ = {};
  last_failure_.clear();
  last_cause_.clear();
  failing_since_.reset();
  if (std::exchange(logged_at_, std::nullopt)) log::info("node {} at {} is reached again", node_, address_);
  waiting_bytes_ = 0;
  shared_version_ = 0;
  for (Waiting& waiting : std::exchange(waiting_, {})) {
    const Status sent = write(waiting.call_id, std::move(waiting.message));
    if (!sent && waiting.call_id != 0) finish(waiting.call_id, fail(sent.error()));
  }
}

// Ends.

void PeerLink::on_reply(std::uint64_t call_id, io::Message message) {
  finish(call_id, result_of_reply(std::move(message)));
}

void PeerLink::on_timeout(std::uint64_t call_id) {
  const auto waiting = std::ranges::find(waiting_, call_id, &Waiting::call_id);
  if (waiting == waiting_.end()) {
    finish(call_id, fail(ErrorCode::kOutcomeUnknown, "no reply in time from " + address_));
    return;
  }
  waiting_bytes_ -= waiting->message.header.size() + waiting->message.body.size();
  waiting_.erase(waiting);
  finish(call_id, fail(ErrorCode::kUnavailable, "no connection in time to " + address_));
}

void PeerLink::finish(std::uint64_t call_id, Result<io::Message> result) {
  const auto found = calls_.find(call_id);
  if (found == calls_.end()) return;  // the call has already timed out
  Call call = std::move(found->second);
  calls_.erase(found);
  call.reply(std::move(result));
}

void PeerLink::give_up(const Error& why) {
  const auto keep_alive = shared_from_this();
  state_ = State::kIdle;
  connect_timer_.cancel();
  error_code ignored;
  if (dialing_) std::exchange(dialing_, nullptr)->close(ignored);
  if (connecting_) std::exchange(connecting_, nullptr)->close();
  if (connection_) connection_->close();
  pause_ = std::clamp<io::Duration>(pause_ * 2, limits::kPeerReconnectMin, limits::kPeerReconnectMax);
  retry_at_ = context_.loop.now() + pause_;
  last_cause_ = why.code == ErrorCode::kUnavailable ? why.detail : why.message();
  const std::string text = (node_ == NodeId() ? "" : fmt::format("node {} at ", node_)) + address_ + ": " + last_cause_;
  if (last_failure_ != text) log::debug("connection lost: {}", text);
  last_failure_ = text;
  log_failure();
  fail_calls(why.code == ErrorCode::kIdentityRefused ? why : Error{ErrorCode::kUnavailable, text});
}

/// Only the node loop's link logs, not those of the shards. An immediate reconnect is not logged.
void PeerLink::log_failure() {
  if (node_ == NodeId() || context_.channel != io::Channel::kNode) return;
  const io::TimePoint now = context_.loop.now();
  if (!failing_since_) failing_since_ = now;
  if (now - *failing_since_ < limits::kSuspectAfter ||
      (logged_at_ && now - *logged_at_ < io::LogRateLimiter::kInterval)) {
    return;
  }
  logged_at_ = now;
  log::warn("cannot reach {}", last_failure_);
}

void PeerLink::fail_calls(const Error& unsent_error) {
  std::unordered_set<std::uint64_t> unsent;
  if (connection_) {
    for (const std::uint64_t id : connection_->unsent_calls()) unsent.insert(id);
  }
  for (const Waiting& waiting : waiting_) unsent.insert(waiting.call_id);
  connection_.reset();
  waiting_.clear();
  waiting_bytes_ = 0;
  // After all changes of state, since a reply may send the next call.
  for (auto& [id, call] : std::exchange(calls_, {})) {
    call.reply(unsent.contains(id) ? fail(unsent_error)
                                   : fail(ErrorCode::kOutcomeUnknown, "connection lost to " + last_failure_));
  }
}

}  // namespace walrus::net
