#include "net/client/session_opening.h"

#include <fmt/core.h>

#include <string>
#include <utility>

#include "base/log.h"
#include "base/refusal_log.h"
#include "io/slow_lane.h"
#include "net/client/session_group.h"
#include "protocol/refusal_texts.h"

namespace walrus::net {

SessionOpening::SessionOpening(SessionGroup& group, ClientSession& session, Socket& socket, const TlsPort* tls)
    : group_(group),
      session_(session),
      socket_(socket),
      tls_(tls),
      login_from_(group.sweep_number()),
      undecided_(tls != nullptr) {}

bool SessionOpening::defers_refusal(const Error& error) {
  if (undecided_) refusal_ = error;
  return undecided_;
}

bool SessionOpening::decide() {
  const Socket::Opening opening = socket_.open_as(*tls_);
  if (opening == Socket::Opening::kTooShort) return false;
  undecided_ = false;
  if (opening == Socket::Opening::kTls && refusal_) {  // an error message is not worth a handshake
    session_.close();
    return false;
  }
  if (opening == Socket::Opening::kPlainRefused && !refusal_) {
    refusal_ = {ErrorCode::kNotAllowed, protocol::kOnlyTls};
    log_refusal(fmt::format("client {}: it does not speak TLS, which this port requires", session_.client_address()));
  }
  if (!refusal_) return true;
  session_.refuse(*refusal_);
  return true;
}

bool SessionOpening::await_turn(void (ClientSession::*read)()) {
  io::SlowLane* const lane = group_.handshake_lane(!has_begun_handshake_);
  if (lane == nullptr || !session_.open() || !socket_.is_in_handshake()) return false;
  awaits_turn_ = true;
  lane->add(session_.weak_from_this(), [this, read] {
    const auto keep_alive = session_.shared_from_this();
    awaits_turn_ = false;
    if (!std::exchange(has_begun_handshake_, true) && socket_.other_side_has_ended()) session_.close();
    if (!session_.closed()) (session_.*read)();
    return true;
  });
  return true;
}

void SessionOpening::introduce() {
  introduced_ = true;
  session_.protocol().on_connected({.encrypted = socket_.secured(), .owner = socket_.other_owner()});
}

void SessionOpening::log_read_error(const Socket::Error& error) const {
  const std::string& address = session_.client_address();
  if (const std::string distrust = socket_.distrust(); !distrust.empty()) {
    log_refusal(fmt::format("client {}: {}", address, distrust));
  } else if (socket_.secured() && !introduced_) {
    log_refusal(fmt::format("client {}: the TLS handshake failed: {}", address, socket_.why(error)));
  } else {
    log::debug("client {}: {}", address, socket_.why(error));
  }
}

bool SessionOpening::is_overdue() const {
  const bool is_unfinished = (!introduced_ && socket_.secured()) || session_.protocol().must_log_in();
  return is_unfinished && group_.sweep_number() - login_from_ > group_.sweeps_in(group_.options().login_timeout);
}

}  // namespace walrus::net
