// A connected TCP socket, with TLS or without. Reads and writes do what is possible at once; await_…() tells when more
// is.
//
// Happy path with TLS: secure() before anything else, then read() until it would block; the handshake happens within
// that. The side that writes first calls shake_hands().
//
// Loop thread only, but for other_side_has_ended().
#pragma once

#include <boost/asio/error.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "io/link_bytes.h"
#include "net/tcp_acceptor.h"
#include "net/tls_port.h"
#include "security/tls_session.h"

namespace walrus::net {

class Socket {
 public:
  using Error = boost::system::error_code;

  /// Max pieces in one write().
  static constexpr std::size_t kMaxPieces = 64;

  explicit Socket(boost::asio::ip::tcp::socket socket) : socket_(std::move(socket)) {}
  Socket(AcceptedSocket accepted, boost::asio::io_context& context);
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  /// Must be called before any other method.
  void start();
  void close();
  /// Ends our direction; the other side sees the end of the stream.
  void shut_down();
  /// Gives up the socket and its TLS session, for another loop. No await_…() may be pending.
  AcceptedSocket release();

  /// On the accepting side: detects from the first bytes whether the other side uses TLS, and enables it if so.
  enum class Opening : std::uint8_t {
    kTls,
    kPlain,
    kPlainRefused,  ///< the port accepts only TLS
    kTooShort,      ///< try again when the socket is readable
  };
  Opening open_as(const TlsPort& port);
  /// Enables TLS. On the client's side, `host` is the name or address that the server's certificate must have.
  void secure(const security::TlsContext& context, const std::string& host = {});
  bool secured() const { return tls_ != nullptr; }
  bool is_in_handshake() const { return tls_ && !tls_->established(); }
  /// `done` runs once, with kNotAllowed when a certificate is at fault, else kUnavailable. It keeps the socket alive.
  void shake_hands(std::function<void(Status)> done);
  /// The identity in the other side's certificate; empty without one.
  security::Owner other_owner() const { return tls_ ? tls_->other_owner() : security::Owner(); }

  /// If nothing can be read or written now, would_block(error) is true. After a read that does not fill `buffer`,
  /// await_readable() tells when there is more.
  std::size_t read(std::span<char> buffer, Error& error);
  /// `max_bytes` does not apply to TLS, which has its own limit.
  std::size_t write(std::span<const std::string_view> pieces, Error& error, std::size_t max_bytes = SIZE_MAX);
  static bool would_block(const Error& error) { return error && error == boost::asio::error::would_block; }
  /// Describes an error of read() or write() for people.
  std::string why(const Error& error) const;
  /// Describes the error if a certificate caused it; otherwise empty.
  std::string distrust() const { return tls_ && tls_->untrusted() ? tls_->why() : std::string(); }
  /// Bytes of a write() that the socket did not accept: some of them may have left.
  std::size_t committed_bytes() const { return tls_ ? tls_->committed_bytes() : 0; }
  /// Reads and drops what has come. A close with bytes unread would reset the connection, and with it the replies on
  /// their way.
  void discard_input(std::span<char> buffer);

  /// `resume` runs once, when a read or a write may do something. It keeps the socket alive. REQUIRES: not awaited yet.
  template <class Resume>
  void await_readable(Resume resume) {
    awaiting_readable_ = true;
    auto ready = [this, resume = std::move(resume)](Error) mutable {
      awaiting_readable_ = false;
      resume();
    };
    if (tls_ && tls_->has_buffered_input()) {
      boost::asio::post(socket_.get_executor(), [ready = std::move(ready)]() mutable { ready({}); });
    } else {
      socket_.async_wait(boost::asio::socket_base::wait_read, std::move(ready));
    }
  }
  template <class Resume>
  void await_writable(Resume resume) {
    awaiting_writable_ = true;
    socket_.async_wait(boost::asio::socket_base::wait_write, [this, resume = std::move(resume)](Error) {
      awaiting_writable_ = false;
      resume();
    });
  }
  bool awaiting_readable() const { return awaiting_readable_; }
  bool awaiting_writable() const { return awaiting_writable_; }

  /// The socket takes no more while this many of its bytes have not been sent once.
  void limit_unsent(int bytes);
  /// Limits the kernel's buffer for each direction to about this size. Without one, the kernel chooses again.
  void limit_buffers(std::optional<std::size_t> bytes);
  /// Overrides the size of the receive buffer, also below what the other side has been offered: the kernel then drops
  /// what does not fit. Without a size, the buffer is as before.
  void throttle_receiving(std::optional<std::size_t> bytes);
  bool is_throttled() const { return throttled_buffer_.has_value(); }
  /// What the kernel's buffers hold now.
  std::size_t kernel_bytes() const;
  std::size_t tls_state_bytes() const { return tls_ ? tls_->state_bytes() : 0; }
  std::size_t tls_bytes() const { return tls_ ? tls_->extra_bytes() : 0; }
  /// Has the kernel acknowledge now what it received, see docs/reference/text-protocol.md.
  void acknowledge_now();
  /// Bytes that have come and were not read.
  bool has_unread_bytes() const;
  /// The number of written bytes that the other side's TCP has not acknowledged: a close may lose them.
  int unacknowledged() const;
  /// TCP is sending bytes again that the other side has not acknowledged in time. Also true if that is not known.
  bool retransmits() const;
  /// A packet in either direction was lost, and TCP has not made up for it yet.
  bool loses_packets() const;
  /// How many packets have arrived after a gap, as after a loss. Always 0 before Linux 5.4.
  std::uint32_t out_of_order_packets() const;
  /// How many bytes the other side has offered to take. Unknown before Linux 5.4.
  std::optional<std::size_t> receive_window() const;
  /// The other side's receive buffer is full. Always false before Linux 5.4.
  bool waits_for_reader() const;
  /// The shortest that TCP has measured in the last minutes; zero if that is not known.
  std::chrono::microseconds min_round_trip() const;
  /// What all sockets of the calling thread have moved.
  static io::LinkBytes bytes_of_thread();
  std::size_t written_bytes() const { return written_bytes_; }
  /// The other side's IP address, as canonical_address() spells it; empty when the connection is gone.
  std::string other_address() const;

  /// The other side has closed its direction, or the connection. Works without reading. Any thread.
  bool other_side_has_ended() const;

 private:
  void let_kernel_size_receive_buffer();
  void cap_receive_buffer();
  void fix_receive_buffer(std::size_t bytes);
  security::TlsSession::Start peek_start();
  std::size_t take(const security::Moved& moved, Error& error);

  boost::asio::ip::tcp::socket socket_;
  std::unique_ptr<security::TlsSession> tls_;
  std::atomic<int> descriptor_ = -1;  // of socket_ from start() to close(), for other threads
  bool awaiting_readable_ = false;
  bool awaiting_writable_ = false;
  std::size_t max_receive_buffer_ = SIZE_MAX;
  std::size_t bytes_until_cap_ = SIZE_MAX;  // to read before the next look at the buffer's size
  std::optional<std::size_t> throttled_buffer_;
  std::size_t kernels_buffer_ = 0;  // the size before it was fixed; 0 while the kernel sizes it
  std::size_t written_bytes_ = 0;
};

}  // namespace walrus::net
