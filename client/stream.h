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
  /// With a `context`, also completes the TLS handshake. The error's text is only the reason; its kind is kDenied when
  /// a certificate was rejected.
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
  /// One side does not trust the other's certificate.
  bool denied() const { return tls_ && tls_->untrusted(); }
  /// Bytes that send() did not report as sent, though some of them may have been.
  std::size_t committed_bytes() const { return tls_ ? tls_->committed_bytes() : 0; }
  /// There is something to receive, even if poll() does not say so.
  bool has_buffered_input() const { return tls_ && tls_->has_buffered_input(); }
  /// The server has closed the connection, or sent what nobody asked for.
  bool has_gone() const;
  /// Makes the kernel drop undelivered bytes when the socket is closed.
  void forget_unsent() const;

 private:
  Result<void> tls_handshake(const security::TlsContext& context, const std::string& host, Deadline deadline);
  Moved from_tls_result(const security::Moved& moved);

  const int socket_;
  std::unique_ptr<security::TlsSession> tls_;
  std::string why_;
};

/// Waits until the socket is ready for `events` of poll(); false when the deadline has passed.
bool wait_for(int descriptor, short events, Deadline deadline);

}  // namespace walrus::client
