// One TCP connection between two nodes, opened by either of them: whole frames in, whole frames out.
//
// Happy path: send() queues a frame; all frames of one turn of the loop leave with one system call. Input is checked,
// cut into frames and handed to `on_frame`, in order. Each side sends something at least every kPeerPingInterval.
//
// Failure: the first error closes the connection, and `on_closed` gets the reason, once: broken by the other side, a
// malformed frame, or for kPeerSilenceLimit neither a whole frame nor kPeerMinProgressBytes of one (a half-open
// connection, a damaged length). A full queue is only an error of send(). Replies are queued anyway: their senders
// have asked has_capacity() before, or have no choice.
//
// Loop thread only. No callback runs inside send(), or after close().
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/limits.h"
#include "io/asio_loop.h"
#include "io/transport.h"
#include "net/socket.h"
#include "protocol/peer_frame.h"

namespace walrus::net {

struct PeerConnectionOptions {
  io::Duration ping_interval = limits::kPeerPingInterval;
  io::Duration silence_limit = limits::kPeerSilenceLimit;
  std::size_t max_queued_bytes = limits::kMaxPeerQueuedBytes;
};

class PeerConnection : public std::enable_shared_from_this<PeerConnection> {
 public:
  struct Events {
    std::function<void(protocol::PeerFrameKind kind, std::uint64_t call_id, io::Message message)> on_frame;
    std::function<void(const Error& why)> on_closed;
  };

  /// `socket` is connected, has shaken hands if it has TLS, and belongs to `loop`.
  PeerConnection(io::AsioLoop& loop, std::shared_ptr<Socket> socket, PeerConnectionOptions options = {});

  void start(Events events);
  /// kOverloaded when the queue is full, except for a reply; kTooLarge, kUnavailable after the close; nothing is queued
  /// then.
  Status send(protocol::PeerFrameKind kind, std::uint64_t call_id, io::Message message);
  void close();
  /// Closes the connection and runs `on_closed`, both in a posted task.
  void abort(std::string why);

  bool is_open() const { return open_; }
  const Socket& socket() const { return *socket_; }
  bool has_capacity(std::size_t bytes) const {
    return queue_.empty() || queued_bytes_ + bytes <= options_.max_queued_bytes;
  }
  /// reached_end(): the other side's machine has all bytes that were queued at the last mark_end().
  void mark_end() { end_ = written_ + queued_bytes_; }
  bool reached_end();
  /// The queue is over half full: calls whose reply cannot be dropped must not begin.
  bool congested() const { return queued_bytes_ > options_.max_queued_bytes / 2; }
  /// As io::Transport::is_backlogged().
  bool is_backlogged();
  /// As io::Transport::has_queue().
  bool has_queue();
  /// Packets are lost, or TCP has delivered nothing for long. An idle connection sends a PING for the next call.
  bool is_congested();
  /// What all such connections of the calling thread have moved.
  static io::LinkBytes bytes_of_thread();
  /// Ids of the calls of which no byte has left; for on_closed.
  std::vector<std::uint64_t> unsent_calls() const;

 private:
  struct Outgoing {
    std::string head;
    SharedBytes body;
    std::uint64_t call_id = 0;  // 0 unless it is a call
    bool is_urgent = false;
    std::size_t size() const { return head.size() + body.size(); }
  };

  void await_readable();
  void on_readable();
  /// False when there is nothing more to read now.
  bool receive();
  Status take_frames();
  Status take_frame(std::string_view whole, std::shared_ptr<const void> owner);
  void begin_large_frame(std::size_t size);

  void insert_urgent(Outgoing frame);
  void schedule_write();
  void write();
  boost::system::error_code write_some();
  void consume(std::size_t written);

  void arm_tick();
  void note_progress();
  void tick();
  /// Returns the bytes that the other side's machine does not have yet.
  std::uint64_t measure_backlog();
  void fail_with(ErrorCode code, std::string why);

  io::AsioLoop& loop_;
  const std::shared_ptr<Socket> socket_;
  const PeerConnectionOptions options_;
  std::shared_ptr<const Events> events_;  // shared with a running callback, which may close the connection
  bool open_ = true;

  std::vector<char> input_;      // read buffer, for the frames that fit into it
  std::size_t input_begin_ = 0;  // start of the unparsed bytes
  std::size_t input_end_ = 0;
  std::shared_ptr<char[]> large_;  // a frame that does not fit: gathered here, and handed on without a copy
  std::size_t large_size_ = 0;
  std::size_t large_filled_ = 0;

  std::deque<Outgoing> queue_;
  std::size_t queued_bytes_ = 0;
  std::uint64_t written_ = 0;  // bytes written since the connection began
  std::uint64_t end_ = 0;
  std::size_t front_sent_ = 0;  // bytes of the first frame in the queue that have left
  std::vector<std::string_view> gather_;
  bool write_scheduled_ = false;

  std::uint64_t delivered_ = 0;  // at measured_at_
  io::TimePoint measured_at_{};
  io::TimePoint delivers_since_{};  // the other side has received something after this time
  std::uint64_t timed_end_ = 0;     // has_queue() waits for the delivery of the bytes up to here
  io::TimePoint timed_since_{};
  bool has_queue_ = false;
  std::uint64_t probed_end_ = 0;  // is_congested() waits for the delivery of the bytes up to here
  io::TimePoint probed_at_{};

  io::Timer tick_;
  bool sent_since_tick_ = false;
  std::int64_t silent_ticks_ = 0;
  std::size_t frame_progress_ = 0;  // bytes read since silent_ticks_ began
};

}  // namespace walrus::net
