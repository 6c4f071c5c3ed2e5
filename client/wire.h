// The socket of a Connection with its two buffers, and the number of requests in flight. Requests are added to the end
// of the output buffer, and take() sends them. Replies are taken from the front of the input buffer; the socket is read
// only when that holds no whole reply.
//
// take() reports a broken connection (end of stream, reset, an invalid reply) only after it has returned every whole
// reply that came before. One thread at a time.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/fork_guard.h"
#include "protocol/frame.h"
#include "stream.h"
#include "walrus/client/connection.h"

namespace walrus::client {

class Connection::Wire {
 public:
  explicit Wire(Options options);
  ~Wire();
  Wire(const Wire&) = delete;
  Wire& operator=(const Wire&) = delete;

  /// An error in the child of a fork(): the socket belongs to the parent.
  Result<void> check_not_forked() const;
  const Options& options() const { return options_; }
  std::string address() const { return options_.endpoints[endpoint_].text(); }
  std::size_t in_flight() const { return queued_ - answered_ - (renewal_ ? 1 : 0); }
  std::size_t unsent_bytes() const { return out_.size() - out_sent_; }

  void enqueue(std::string_view head, std::string_view tail, std::chrono::milliseconds wait = {});
  /// Connects, unless there is a connection that is not known to be broken.
  Result<void> ensure_connected();
  /// Sends and receives as much as is possible without waiting. Returns the next reply, nothing when it has not come
  /// yet, or an error when it never will; after an error nothing is in flight.
  Result<std::optional<Reply>> take();
  /// As Connection::wait_ready().
  void wait(std::span<const int> also);
  void close();
  void leave();

 private:
  /// Queues an AUTH if the token has changed. Its reply is not handed out.
  void renew_login();
  void send_some();
  /// True if any bytes were received.
  bool receive_some();
  std::optional<Reply> take_received();
  void break_off(ErrorKind kind, std::string reason);
  Error end_of_connection();
  Result<std::unique_ptr<Stream>> open(const Endpoint& endpoint);
  /// Counts as sent the frames of out_ that lie wholly before `end`.
  void count_sent(std::size_t end);

  const ForkGuard fork_guard_;
  Options options_;
  std::size_t endpoint_ = 0;                         // in use, or the first to be tried
  std::shared_ptr<const security::TlsContext> tls_;  // made for the first connection that needs it
  std::unique_ptr<Stream> stream_;                   // null without a connection

  std::string out_;               // whole frames
  std::size_t out_sent_ = 0;      // bytes of out_ written to the socket
  std::size_t out_complete_ = 0;  // end of the last frame of out_ that was written whole; ≤ out_sent_

  std::string in_;
  std::size_t in_taken_ = 0;  // bytes of in_ that were handed out
  protocol::FrameDecoder decoder_;

  // Requests since the connection was made: answered_ ≤ sent_ ≤ queued_.
  std::uint64_t queued_ = 0;
  std::uint64_t sent_ = 0;
  std::uint64_t answered_ = 0;
  std::chrono::steady_clock::time_point last_progress_;  // a byte was received, or was sent while nothing was in flight

  std::chrono::milliseconds wait_{0};  // the longest wait that the requests in flight ask of the server

  std::string token_;  // the token of the last AUTH; empty if that AUTH has failed
  std::chrono::steady_clock::time_point token_asked_;
  std::optional<std::uint64_t> renewal_;  // the number of requests before an AUTH in flight

  std::optional<Error> broken_;
  bool refused_ = false;  // the server has refused this connection, and is about to close it
  bool silent_ = false;   // we closed the connection because the server was silent: the next address is tried first
};

}  // namespace walrus::client
