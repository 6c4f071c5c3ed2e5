// One client's connection: reads its socket, limits its memory, writes the responses, and enforces timeouts. Its
// ClientProtocol interprets the bytes.
//
// Happy path: the socket becomes readable; its data is read into the group's buffer, where the protocol parses whole
// requests in place. Responses arrive by slot, now or later; those that are due are written with one system call per
// turn (iteration) of the loop.
//
// Limits: limits::kMaxPipelinedRequests and kMaxPipelinedBytes, counting requests, expected responses and unsent ones.
// At a limit the session stops reading. Before it reads a large frame, and before a fetch begins, it reserves bytes in
// a budget that all sessions share (LargeFrameReservation, ResponseReservation). Reading also pauses while a client
// exceeds its rate limit, and while a write waits to be admitted (WriteAdmission). An idle session holds no buffers.
//
// Failure: a misbehaving client loses at most its own connection. A stalled partial frame, or responses that the client
// does not read, close it after a timeout (limits.h). After the client's end of stream the requests already read still
// get responses, up to the first that waits for records. Responses that arrive after the close are dropped.
//
// SessionOpening has what comes before the first request: TLS, and the time limit for a login.
//
// Loop thread of the group only, except where a call says otherwise.
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/counters.h"
#include "net/client/client_protocol.h"
#include "net/client/frame_turn.h"
#include "net/client/input_buffer.h"
#include "net/client/large_frame_reservation.h"
#include "net/client/output_queue.h"
#include "net/client/read_throttle.h"
#include "net/client/response_queue.h"
#include "net/client/response_reservation.h"
#include "net/client/session_memory.h"
#include "net/client/session_opening.h"
#include "net/client/write_admission.h"
#include "net/socket.h"
#include "net/tls_port.h"

namespace walrus::net {

/// Each open connection of a port holds a copy, so its use count tells the Listener how many there are.
using PortToken = std::shared_ptr<const char>;

class SessionGroup;

class ClientSession final : public std::enable_shared_from_this<ClientSession> {
 public:
  /// `tls` is the port's TLS context, or null if the port has none. It outlives the session.
  ClientSession(SessionGroup& group, boost::asio::ip::tcp::socket socket, const TlsPort* tls);

  /// Must be called before any other method.
  void set_protocol(std::unique_ptr<ClientProtocol> protocol) { protocol_ = std::move(protocol); }

  /// Starts reading.
  void start();
  /// Sends `error` to the client and closes.
  void refuse(const Error& error);
  /// Reads what has already arrived, and no more; closes after the last response.
  void drain();
  /// Reads nothing more; closes when the client has received all responses.
  void end();
  void close();

  // For the group.
  /// Measures the requests that have completed. Precedes a scheduled turn().
  void note_completions(io::TimePoint now);
  /// Writes, and resumes input that was blocked.
  void turn();
  void on_access_change() { protocol_->on_access_change(); }
  /// Once per sweep interval: checks timeouts, and frees the buffers of an idle session.
  void sweep();
  /// Every kStopCheckInterval of a clean stop: closes when the client has all its responses, or does not read.
  void close_if_done();
  /// Memory allocated for buffers, used or not.
  std::size_t buffer_bytes() const;
  std::uint64_t id() const { return id_; }
  ConnectionInfo describe() const;
  std::size_t registry_index = 0;
  PortToken port_token;

  // For the protocol and the reservations.
  ResponseQueue& responses() { return responses_; }
  RecentTopics& recent_topics() { return recent_topics_; }
  SessionMemory& memory() { return memory_; }
  OutputQueue& output() { return output_; }
  /// Limits the bytes written by each system call; see Socket::write().
  void set_max_write_bytes(std::size_t bytes) { max_write_bytes_ = bytes; }
  /// Bytes that were read and that the protocol has not consumed: a partial frame, or frames that must wait.
  std::string_view buffered_input() const { return input_.view(); }
  void reserve_input(std::size_t bytes) { input_.reserve(bytes); }
  /// Bytes in memory for this client, plus those that its pending requests may need.
  std::size_t buffered_bytes() const { return responses_.buffered_bytes() + input_.view().size() + output_.size(); }
  /// Whether the connection may have one more request in flight. `reads`: its pending requests have large responses.
  bool may_accept_request(bool reads) const {
    return (responses_.empty() && output_.empty()) || memory_.is_within_limits(reads);
  }
  /// Whether a write of this size may begin, with ResponseQueue::open_write(). If not, the protocol is blocked.
  bool admit_write(std::size_t bytes) { return !admission_ || admission_->admit(bytes); }
  /// Presents the input to a protocol that was blocked.
  void resume_input();
  /// The request that is being taken has waited to be admitted, and the client has closed its side meanwhile.
  bool has_hung_up_while_waiting() const { return has_waited_long_ && socket_.other_side_has_ended(); }
  ClientProtocol& protocol() { return *protocol_; }
  /// Has turn() called at the end of this turn of the loop, to write output or to resume blocked input.
  void schedule_turn() {
    if (!scheduled_ && !closed()) schedule();
  }
  /// A pending response reports a change, or has records that count as consumed: a clean stop waits until the client
  /// has received it.
  void owe_outcome() { owes_outcomes_ = true; }
  /// The client must read earlier responses before it gets more.
  bool has_unread_responses() const;
  std::size_t written_bytes() const { return socket_.written_bytes(); }
  UserRates* user_rates() const;
  Counters& counters() const;
  void charge_to(std::shared_ptr<UserRate> user, std::function<std::uint64_t()> bytes_per_second) {
    throttle_.charge_to(std::move(user), std::move(bytes_per_second));
  }
  ReadThrottle& throttle() { return throttle_; }
  /// Reads nothing for `time`, on a connection that is not pausing yet. False if `time` is zero.
  bool pause_for(io::Duration time);
  const std::string& client_address() const { return address_; }
  /// From now on the client has reply_timeout() to read some of its responses.
  void restart_reply_clock();
  ResponseReservation& response_reservation() { return response_reservation_; }
  bool is_blocked() const { return blocked_; }
  LargeFrameReservation& large_frame() { return large_frame_; }
  FrameTurn& frame_turn() { return frame_turn_; }
  bool open() const { return phase_ == Phase::kOpen; }
  bool closed() const { return phase_ == Phase::kClosed; }  ///< any thread
  /// Nothing more is read, or the client sends no more. Any thread.
  bool ending() const { return !open() || socket_.other_side_has_ended(); }

 private:
  enum class Phase : std::uint8_t {
    kOpen,
    kEnding,     // nothing more is read; closes when all responses are written
    kLingering,  // our direction is shut down; what comes is dropped until the client closes, too
    kClosed,
  };

  bool wants_input() const;
  void await_readable();
  void on_readable();
  void read_requests();
  void receive_for_one_turn();
  /// Reads into the group's buffer; false when the socket is drained or has ended.
  bool receive();
  void take_fresh(std::string_view fresh);
  void take_buffered();
  /// Lets the protocol consume requests from the front of `input`.
  void take_requests(std::string_view& input);
  bool mid_frame() const { return !input_.empty() || protocol_->skipping(); }
  /// Counts `bytes` against the rate limit, and pauses reading if it is exceeded.
  void charge(std::size_t bytes);
  void pause();

  void schedule();
  void write_output();
  /// Continues reading, or closes a finished session; reports its memory to the group.
  void end_turn();
  /// Ends our direction, and waits for the client to end its own. A close while the client is still sending would reset
  /// the connection, and with it the replies on their way.
  void linger();
  /// There are pending requests, all of them are parked, and no output is unsent.
  bool only_waits() const { return !responses_.empty() && responses_.in_flight() == 0 && output_.empty(); }
  /// The client is gone, and all its requests wait for records.
  bool abandoned() const;
  /// How long a client may read none of its responses.
  std::chrono::milliseconds reply_timeout() const;
  bool overdue() const;

  SessionGroup& group_;
  const std::uint64_t id_;
  Socket socket_;
  const std::string address_ = socket_.other_address();  // empty if the client had reset the connection by then
  SessionOpening opening_;
  std::unique_ptr<ClientProtocol> protocol_;
  InputBuffer input_;
  ResponseQueue responses_;
  OutputQueue output_;  // unsent responses
  std::size_t max_write_bytes_ = SIZE_MAX;
  LargeFrameReservation large_frame_;
  FrameTurn frame_turn_;
  ResponseReservation response_reservation_;
  std::optional<WriteAdmission> admission_;
  SessionMemory memory_{group_, *this, socket_, input_, admission_};
  ReadThrottle throttle_;
  RecentTopics recent_topics_;
  std::uint64_t received_bytes_ = 0;
  std::atomic<Phase> phase_ = Phase::kOpen;  // other threads read it
  bool blocked_ = false;                     // input_ waits for responses or budget; nothing is read
  bool has_waited_long_ = false;             // during resume_input()
  bool linger_at_end_ = false;
  bool scheduled_ = false;  // in the group's list for the next turn
  bool used_ = false;       // the session was active since the last sweep
  bool owes_outcomes_ = false;
  const std::uint64_t accepted_;     // sweep in which the connection came
  std::uint64_t last_read_;          // sweep of the last byte read
  std::uint64_t last_write_;         // sweep in which the client last read from a full socket, or lingering began
  int unacknowledged_ = 0;           // bytes in the socket, at the last sweep or stop check
  int checks_without_progress_ = 0;  // stop checks since the client last read something
};

}  // namespace walrus::net
