#include "net/socket.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>
#include <linux/sock_diag.h>
#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/ip_address.h"
#include "io/hang_up.h"
#include "net/receive_buffer.h"

namespace walrus::net {

namespace asio = boost::asio;
using security::Moved;
using security::TlsSession;

namespace {

constexpr int kReadsBeforeClose = 8;

constinit thread_local io::LinkBytes moved_by_thread;

/// The start of the kernel's tcp_info, of which the C library declares less.
struct LongTcpInfo {
  std::array<std::uint32_t, 37> earlier_fields;
  std::uint32_t min_rtt_us;
  std::array<std::uint32_t, 18> later_fields;
  std::uint32_t rcv_ooopack;
  std::uint32_t snd_wnd;
};

bool set_option(int descriptor, int level, int option, int value) {
  return ::setsockopt(descriptor, level, option, &value, sizeof value) == 0;
}

/// The forward allocation is below zero for moments.
std::array<std::int32_t, SK_MEMINFO_VARS> memory_of(int descriptor) {
  std::array<std::int32_t, SK_MEMINFO_VARS> info{};
  socklen_t size = sizeof info;
  ::getsockopt(descriptor, SOL_SOCKET, SO_MEMINFO, info.data(), &size);
  return info;
}

}  // namespace

Socket::Socket(AcceptedSocket accepted, asio::io_context& context) : socket_(context), tls_(std::move(accepted.tls)) {
  socket_ = std::move(accepted).take(context);
}

AcceptedSocket Socket::release() {
  descriptor_ = -1;
  Error error;
  AcceptedSocket released(socket_.release(error));
  released.tls = std::move(tls_);
  return released;
}

void Socket::start() {
  Error ignored;  // a socket that refuses these options works without them
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  socket_.set_option(asio::socket_base::keep_alive(true), ignored);
  socket_.non_blocking(true, ignored);
  descriptor_ = socket_.native_handle();
}

void Socket::close() {
  descriptor_ = -1;
  Error ignored;
  socket_.close(ignored);
}

void Socket::shut_down() {
  if (tls_) tls_->finish();
  Error ignored;
  socket_.shutdown(asio::socket_base::shutdown_send, ignored);
}

// TLS.

TlsSession::Start Socket::peek_start() {
  std::array<char, TlsSession::kStartBytes> bytes{};
  const ssize_t got = ::recv(descriptor_, bytes.data(), bytes.size(), MSG_PEEK | MSG_DONTWAIT);
  if (got <= 0) return TlsSession::Start::kPlain;  // the next read reports the error
  const auto start = TlsSession::judge_start({bytes.data(), static_cast<std::size_t>(got)});
  const bool waits = start == TlsSession::Start::kTooShort && !other_side_has_ended();
  set_option(descriptor_, SOL_SOCKET, SO_RCVLOWAT, waits ? static_cast<int>(got) + 1 : 1);
  return start == TlsSession::Start::kTooShort && !waits ? TlsSession::Start::kPlain : start;
}

Socket::Opening Socket::open_as(const TlsPort& port) {
  switch (peek_start()) {
    case TlsSession::Start::kTls:
      secure(*port.context());
      return Opening::kTls;
    case TlsSession::Start::kPlain:
      return port.takes_plain() ? Opening::kPlain : Opening::kPlainRefused;
    case TlsSession::Start::kTooShort:
      break;
  }
  return Opening::kTooShort;
}

void Socket::secure(const security::TlsContext& context, const std::string& host) {
  tls_ = std::make_unique<TlsSession>(context, socket_.native_handle(), host);
}

void Socket::shake_hands(std::function<void(Status)> done) {
  const Moved moved = tls_->shake_hands();
  if (moved.end == Moved::End::kMore) return done({});
  if (moved.end == Moved::End::kNotNow) {
    await_readable([this, done = std::move(done)]() mutable {
      if (descriptor_ >= 0) shake_hands(std::move(done));
    });
    return;
  }
  done(fail(tls_->untrusted() ? ErrorCode::kNotAllowed : ErrorCode::kUnavailable, tls_->why()));
}

std::size_t Socket::take(const Moved& moved, Error& error) {
  error.clear();
  if (moved.bytes > 0) return moved.bytes;  // the next call reports any error
  if (moved.end == Moved::End::kNotNow) error = asio::error::would_block;
  if (moved.end == Moved::End::kFinished) error = asio::error::eof;
  if (moved.end == Moved::End::kBroken) error = asio::error::connection_aborted;
  return 0;
}

std::string Socket::why(const Error& error) const {
  if (error == asio::error::eof) return "closed by the other side";
  return tls_ && !tls_->why().empty() ? tls_->why() : error.message();
}

// Bytes.

std::size_t Socket::read(std::span<char> buffer, Error& error) {
  const std::size_t size =
      tls_ ? take(tls_->read(buffer), error) : socket_.read_some(asio::buffer(buffer.data(), buffer.size()), error);
  moved_by_thread.received += size;
  bytes_until_cap_ -= std::min(bytes_until_cap_, size);
  if (bytes_until_cap_ == 0) cap_receive_buffer();
  return size;
}

std::size_t Socket::write(std::span<const std::string_view> pieces, Error& error, std::size_t max_bytes) {
  std::size_t written = 0;
  if (tls_) {
    written = take(tls_->write(pieces), error);
  } else if (pieces.size() == 1) {
    written = socket_.write_some(asio::buffer(pieces.front(), max_bytes), error);
  } else {
    std::array<asio::const_buffer, kMaxPieces> buffers;
    std::size_t count = 0;
    for (; count < pieces.size() && max_bytes > 0; ++count) {
      buffers[count] = asio::buffer(pieces[count], max_bytes);
      max_bytes -= buffers[count].size();
    }
    written = socket_.write_some(std::span<const asio::const_buffer>(buffers).first(count), error);
  }
  written_bytes_ += written;
  moved_by_thread.sent += written;
  return written;
}

void Socket::discard_input(std::span<char> buffer) {
  Error error;
  for (int reads = 0; reads < kReadsBeforeClose && !error; ++reads) {
    socket_.read_some(asio::buffer(buffer.data(), buffer.size()), error);
  }
}

void Socket::limit_unsent(int bytes) { set_option(descriptor_, IPPROTO_TCP, TCP_NOTSENT_LOWAT, bytes); }

/// The limit on unsent bytes leaves those in flight alone, so it does not slow a long link down.
void Socket::limit_buffers(std::optional<std::size_t> bytes) {
  limit_unsent(static_cast<int>(bytes.value_or(0)));
  max_receive_buffer_ = bytes.value_or(SIZE_MAX);
  if (!throttled_buffer_) let_kernel_size_receive_buffer();
}

void Socket::throttle_receiving(std::optional<std::size_t> bytes) {
  if (bytes == std::exchange(throttled_buffer_, bytes)) return;
  if (!bytes) return let_kernel_size_receive_buffer();
  fix_receive_buffer(std::min(*bytes, max_receive_buffer_));
}

/// The kernel enlarges a buffer only when the other side sends faster than ever, so it first gets its own size back.
void Socket::let_kernel_size_receive_buffer() {
  if (kernels_buffer_ == 0) return cap_receive_buffer();
  fix_receive_buffer(std::min(kernels_buffer_, max_receive_buffer_));
  if (kernels_buffer_ >= max_receive_buffer_) return;
  if (unlock_receive_buffer(descriptor_)) {
    kernels_buffer_ = 0;
    cap_receive_buffer();
  } else if (max_receive_buffer_ != SIZE_MAX) {
    fix_receive_buffer(max_receive_buffer_);
  }
}

/// A fixed size would also be the least, and let each client send that much before the node has read any of it. So the
/// kernel goes on sizing the buffer, until it has grown beyond the limit.
void Socket::cap_receive_buffer() {
  bytes_until_cap_ = max_receive_buffer_ / 4;
  if (receive_buffer_size(descriptor_) >= max_receive_buffer_) fix_receive_buffer(max_receive_buffer_);
}

void Socket::fix_receive_buffer(std::size_t bytes) {
  bytes_until_cap_ = SIZE_MAX;
  if (kernels_buffer_ == 0) kernels_buffer_ = receive_buffer_size(descriptor_);
  lock_receive_buffer(descriptor_, bytes);
}

std::size_t Socket::kernel_bytes() const {
  const auto info = memory_of(descriptor_);
  return static_cast<std::size_t>(
      std::max(info[SK_MEMINFO_RMEM_ALLOC] + info[SK_MEMINFO_WMEM_QUEUED] + info[SK_MEMINFO_FWD_ALLOC], 0));
}

void Socket::acknowledge_now() { set_option(descriptor_, IPPROTO_TCP, TCP_QUICKACK, 1); }

bool Socket::has_unread_bytes() const {
  Error ignored;
  return (tls_ && tls_->has_buffered_input()) || socket_.available(ignored) > 0;
}

std::string Socket::other_address() const {
  Error error;
  const auto other = socket_.remote_endpoint(error);
  return error ? "" : canonical_address(other.address().to_string()).value_or("");
}

int Socket::unacknowledged() const {
  int bytes = 0;
  return ::ioctl(descriptor_, SIOCOUTQ, &bytes) == 0 ? bytes : 0;
}

bool Socket::retransmits() const {
  tcp_info info{};
  socklen_t size = sizeof info;
  return ::getsockopt(descriptor_, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || info.tcpi_retransmits > 0;
}

/// Bytes that the kernel holds, and that cannot be read, have arrived after a gap.
bool Socket::loses_packets() const {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(descriptor_, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 && info.tcpi_retrans > 0) return true;
  Error error;
  return memory_of(descriptor_)[SK_MEMINFO_RMEM_ALLOC] > 0 && socket_.available(error) == 0 && !error;
}

std::uint32_t Socket::out_of_order_packets() const {
  LongTcpInfo info{};
  socklen_t size = sizeof info;
  ::getsockopt(descriptor_, IPPROTO_TCP, TCP_INFO, &info, &size);
  return info.rcv_ooopack;
}

std::optional<std::size_t> Socket::receive_window() const {
  LongTcpInfo info{};
  socklen_t size = sizeof info;
  const bool is_known = ::getsockopt(descriptor_, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 && size == sizeof info;
  return is_known ? std::optional<std::size_t>(info.snd_wnd) : std::nullopt;
}

bool Socket::waits_for_reader() const {
  constexpr std::size_t kSmallWindowBytes = 4'096;
  return receive_window().value_or(SIZE_MAX) < kSmallWindowBytes;
}

std::chrono::microseconds Socket::min_round_trip() const {
  LongTcpInfo info{};
  socklen_t size = sizeof info;
  const bool is_known = ::getsockopt(descriptor_, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 && info.min_rtt_us != ~0U;
  return std::chrono::microseconds(is_known ? info.min_rtt_us : 0);
}

io::LinkBytes Socket::bytes_of_thread() { return moved_by_thread; }

/// If another connection has reused the descriptor by now, a waiting read may get its empty response too early.
bool Socket::other_side_has_ended() const { return io::has_hung_up(descriptor_); }

}  // namespace walrus::net
