// A connected, non-blocking socket of the client, with TLS or without; closed by its destructor. One thread at a time.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "security/tls_context.h"
#include "security/tls_session.h"
#include "walrus/client/connection.h"
#include "walrus/client/result.h"

namespace walrus::client {

using Deadline = std::chrono::steady_clock::time_point;

class Stream {
 public:
  /// With TLS when `context` is there: the handshake is done then. The text of the error is the reason alone; kDenied
  /// when it was a certificate.
  static Result<std::unique_ptr<Stream>> connect(const Endpoint& endpoint, const security::TlsContext* context,
                                                 std::chrono::milliseconds timeout);
  explicit Stream(int socket) : socket_(socket) {}
  ~Stream();
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  int descriptor() const { return socket_; }

  enum class End : std::uint8_t { kMore, kNotNow, kBroken };
  struct Moved {
    std::size_t bytes = 0;
    End end = End::kMore;
  };
  Moved send(std::string_view bytes);
  Moved receive(std::span<char> into);
  /// Why a call gave kBroken.
  const std::string& why() const { return why_; }
  /// The other side does not accept our certificate, or we not its own.
  bool denied() const { return tls_ && tls_->untrusted(); }
  /// Bytes of a send() that it did not report: some may have left.
  std::size_t committed_bytes() const { return tls_ ? tls_->committed_bytes() : 0; }
  /// There is something to receive, even if poll() does not say so.
  bool holds_input() const { return tls_ && tls_->holds_input(); }
  /// The server has closed the connection, or sent what nobody asked for.
  bool has_gone() const;
  /// At the next close the system drops what it has not delivered.
  void forget_unsent() const;

 private:
  Result<void> agree_on_tls(const security::TlsContext& context, const std::string& host, Deadline deadline);
  Moved judge(const security::Moved& moved);

  const int socket_;
  std::unique_ptr<security::TlsSession> tls_;
  std::string why_;
};

/// Waits until the socket is ready for `events` of poll(); false when the deadline has passed.
bool wait_for(int descriptor, short events, Deadline deadline);

}  // namespace walrus::client
