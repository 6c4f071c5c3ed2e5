#include "net/peer/peer_handshake.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include "io/message.h"
#include "protocol/peer_frame.h"

namespace walrus::net {
namespace {

constexpr std::size_t kMaxHelloBytes = 4096;

}  // namespace

PeerHandshake::PeerHandshake(io::AsioLoop& loop, AcceptedSocket accepted, const TlsPort* tls,
                             std::shared_ptr<const AdmissionRules> rules)
    : loop_(loop),
      socket_(std::move(accepted), loop.context()),
      tls_(tls),
      rules_(std::move(rules)),
      input_(kMaxHelloBytes) {}

void PeerHandshake::start(io::Duration timeout, Done done) {
  done_ = std::move(done);
  timer_ = loop_.after(timeout, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->finish(fail(ErrorCode::kUnavailable, "no hello in time"));
  });
  socket_.start();
  await();
}

bool PeerHandshake::send(const io::Message& message) {
  const auto bytes = protocol::encode_peer_frame(
      {.type = message.type, .kind = protocol::PeerFrameKind::kOneWay, .call_id = 0, .header = message.header});
  if (!bytes) return false;
  const std::string_view all = *bytes;
  Socket::Error error;
  return socket_.write({&all, 1}, error) == all.size();
}

void PeerHandshake::close() {
  socket_.close();
  timer_.cancel();
  done_ = nullptr;
}

void PeerHandshake::await() {
  socket_.await_readable([self = shared_from_this()] {
    if (self->done_) self->receive();
  });
}

void PeerHandshake::receive() {
  if (tls_ != nullptr) {
    const Socket::Opening opening = socket_.open_as(*tls_);
    if (opening == Socket::Opening::kTooShort) return await();
    if (opening == Socket::Opening::kPlainRefused) return finish(fail(ErrorCode::kNotAllowed, "a node without TLS"));
    caller_.is_proven = opening == Socket::Opening::kTls;  // no hello can be read without a valid certificate
    tls_ = nullptr;
  }
  Socket::Error error;
  const std::size_t size = socket_.read(std::span(input_).subspan(filled_), error);
  if (Socket::would_block(error)) return await();
  if (error) {
    const bool untrusted = !socket_.distrust().empty();
    return finish(fail(untrusted ? ErrorCode::kNotAllowed : ErrorCode::kUnavailable, socket_.why(error)));
  }
  filled_ += size;
  const Result<bool> is_complete = take_frames();
  if (!is_complete) return finish(fail(is_complete.error()));
  if (!*is_complete) return await();
  if (filled_ > 0) return finish(fail(ErrorCode::kCorrupt, "not a hello"));
  finish(std::move(caller_));
}

Result<bool> PeerHandshake::take_frames() {
  for (;;) {
    const std::string_view bytes(input_.data(), filled_);
    const auto whole = protocol::peer_frame_size(bytes);
    if (!whole || *whole > input_.size()) return fail(ErrorCode::kCorrupt, "not a hello");
    if (*whole == 0 || bytes.size() < *whole) return false;
    WALRUS_ASSIGN(const auto frame, protocol::decode_peer_frame(bytes.substr(0, *whole)));
    const io::Message message{.type = frame.type, .header = std::string(frame.header)};
    std::shift_left(input_.begin(), input_.end(), static_cast<std::ptrdiff_t>(*whole));
    filled_ -= *whole;
    WALRUS_ASSIGN(const bool is_complete, on_message(message));
    if (is_complete) return true;
  }
}

Result<bool> PeerHandshake::on_message(const io::Message& message) {
  if (transcript_.challenge.empty()) {
    WALRUS_ASSIGN(caller_.hello, io::parse_header<peer::Hello>(message, peer::HELLO));
    if (caller_.is_proven || caller_.hello.nonce().empty() || rules_->secrets.empty()) return true;
    transcript_ = {.hello = message.header, .challenge = new_nonce()};
    peer::Challenge challenge;
    challenge.set_nonce(transcript_.challenge);
    if (!send(io::make_message(peer::CHALLENGE, challenge))) return fail(ErrorCode::kUnavailable, "it has hung up");
    return false;
  }
  if (message.type == peer::PING) return false;  // the challenge was long on its way
  WALRUS_ASSIGN(const auto proof, io::parse_header<peer::Proof>(message, peer::PROOF));
  caller_.own_proof = transcript_.answer(*rules_, proof).value_or("");
  caller_.is_proven = !caller_.own_proof.empty();
  return true;
}

void PeerHandshake::finish(Result<Caller> caller) {
  timer_.cancel();
  if (auto done = std::exchange(done_, nullptr)) done(std::move(caller));
}

}  // namespace walrus::net
