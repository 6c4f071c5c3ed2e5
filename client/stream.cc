#include "stream.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <poll.h>
#include <system_error>
#include <unistd.h>

namespace walrus::client {
namespace {

std::string text_of_errno() { return std::generic_category().message(errno); }

}  // namespace

bool wait_for(int descriptor, short events, Deadline deadline) {
  for (;;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) return false;
    pollfd waiting{descriptor, events, 0};
    if (::poll(&waiting, 1, static_cast<int>(std::min<std::int64_t>(left.count(), 1'000'000'000))) > 0) return true;
  }
}

Result<std::unique_ptr<Stream>> Stream::connect(const Endpoint& endpoint, const security::TlsContext* context,
                                                std::chrono::milliseconds timeout) {
  const Deadline deadline = std::chrono::steady_clock::now() + timeout;
  const auto socket = connect_tcp(endpoint, timeout);
  if (!socket) return std::unexpected(socket.error());
  auto stream = std::make_unique<Stream>(*socket);
  if (context == nullptr) return stream;
  if (auto agreed = stream->tls_handshake(*context, endpoint.host, deadline); !agreed) {
    return std::unexpected(std::move(agreed.error()));
  }
  return stream;
}

Stream::~Stream() { ::close(socket_); }

Result<void> Stream::tls_handshake(const security::TlsContext& context, const std::string& host, Deadline deadline) {
  tls_ = std::make_unique<security::TlsSession>(context, socket_, host);
  for (;;) {
    const Moved moved = from_tls_result(tls_->shake_hands());
    if (moved.end == End::kMore) return {};
    if (moved.end == End::kBroken) {
      return std::unexpected(Error{.kind = denied() ? ErrorKind::kDenied : ErrorKind::kCannotConnect, .text = why_});
    }
    if (!wait_for(socket_, POLLIN, deadline)) {
      return std::unexpected(
          Error{.kind = ErrorKind::kCannotConnect, .text = "no answer to the TLS handshake in time"});
    }
  }
}

Stream::Moved Stream::from_tls_result(const security::Moved& moved) {
  using Tls = security::Moved::End;
  if (moved.bytes > 0 || moved.end == Tls::kMore) return {.bytes = moved.bytes};
  if (moved.end == Tls::kNotNow) return {.end = End::kNotNow};
  why_ = moved.end == Tls::kFinished ? "closed by the server" : tls_->why();
  return {.end = End::kBroken};
}

Stream::Moved Stream::send(std::string_view bytes) {
  if (tls_) return from_tls_result(tls_->write({&bytes, 1}));
  for (;;) {
    const ssize_t taken = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (taken >= 0) return {.bytes = static_cast<std::size_t>(taken)};
    if (errno == EINTR) continue;
    if (errno == EAGAIN) return {.end = End::kNotNow};
    why_ = text_of_errno();
    return {.end = End::kBroken};
  }
}

Stream::Moved Stream::receive(std::span<char> into) {
  if (tls_) return from_tls_result(tls_->read(into));
  for (;;) {
    const ssize_t got = ::recv(socket_, into.data(), into.size(), 0);
    if (got > 0) return {.bytes = static_cast<std::size_t>(got)};
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && errno == EAGAIN) return {.end = End::kNotNow};
    why_ = got == 0 ? "closed by the server" : text_of_errno();
    return {.end = End::kBroken};
  }
}

bool Stream::has_gone() const {
  char byte = 0;
  const ssize_t got = ::recv(socket_, &byte, 1, MSG_PEEK | MSG_DONTWAIT);
  return got >= 0 || (errno != EAGAIN && errno != EINTR);
}

void Stream::forget_unsent() const {
  const linger at_once{.l_onoff = 1, .l_linger = 0};
  (void)::setsockopt(socket_, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
}

}  // namespace walrus::client
