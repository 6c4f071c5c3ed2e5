// The beginning of a client's connection, until its first request: whether it uses TLS, whether it is refused, and the
// turns of its handshake. The steps of handshakes wait in the group's slow lanes, and that time does not count towards
// limits::kLoginTimeout. Loop thread only.
#pragma once

#include <cstdint>
#include <optional>

#include "base/error.h"
#include "net/socket.h"
#include "net/tls_port.h"

namespace walrus::net {

class ClientSession;
class SessionGroup;

class SessionOpening {
 public:
  /// `tls` is the port's TLS context, or null if the port has none. All arguments outlive the object.
  SessionOpening(SessionGroup& group, ClientSession& session, Socket& socket, const TlsPort* tls);

  /// True if the refusal has to wait until it is known whether the client uses TLS.
  bool defers_refusal(const Error& error);
  /// Detects whether the client uses TLS. False while too few bytes have arrived, or when the session is closed.
  bool detect_tls() { return !undecided_ || decide(); }
  /// True if the next read is a step of the handshake. Then `read` runs in its turn, unless the session is closed.
  bool defers_read(void (ClientSession::*read)()) { return !introduced_ && await_turn(read); }
  bool awaits_turn() const { return awaits_turn_; }
  /// The client's first bytes have been read, so the protocol may know who it is.
  bool is_introduced() const { return introduced_; }
  void introduce();
  void log_read_error(const Socket::Error& error) const;

  void on_sweep() { login_from_ += awaits_turn_ ? 1 : 0; }
  /// The client has taken too long for its handshake and its login.
  bool is_overdue() const;

 private:
  bool decide();
  bool await_turn(void (ClientSession::*read)());

  SessionGroup& group_;
  ClientSession& session_;
  Socket& socket_;
  const TlsPort* const tls_;
  std::optional<Error> refusal_;  // to be sent once undecided_ is false
  std::uint64_t login_from_;      // the sweep in which the connection came, plus those that it has waited for turns
  bool undecided_;                // not known yet whether the client uses TLS
  bool introduced_ = false;
  bool has_begun_handshake_ = false;
  bool awaits_turn_ = false;
};

}  // namespace walrus::net
