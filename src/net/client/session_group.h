// The client sessions of one shard, whatever their protocol, and what they share: the read buffer, the bounds, the list
// of sessions that have something to write, and the periodic sweep that checks their timeouts.
//
// Thread rule: the loop thread of `context`, except where a call says otherwise. The group outlives its sessions:
// stop() first, destroy when it is done.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/counters.h"
#include "base/ids.h"
#include "base/limits.h"
#include "base/memory_pools.h"
#include "io/admission.h"
#include "io/fetch_reads.h"
#include "io/loop.h"
#include "io/slow_lane.h"
#include "net/client/byte_budget.h"
#include "net/client/client_protocol.h"
#include "net/client/client_session.h"
#include "net/client/fair_order.h"
#include "net/client/frame_turns.h"
#include "net/client/quota_usage.h"
#include "net/client/response_budget.h"
#include "net/client/socket_buffers.h"
#include "net/tls_port.h"

namespace walrus::net {

/// During a clean stop: the interval between checks of clients that still have responses to read.
inline constexpr auto kStopCheckInterval = std::chrono::milliseconds(20);
/// A client that reads nothing for this many checks is closed. Responses in the socket's buffer still reach it.
inline constexpr int kMaxStopChecks = 12;

/// Replaces limits::kStalledReplyTimeout while the budget for responses is exhausted.
inline constexpr auto kExhaustedResponseTimeout = std::chrono::seconds(2);

struct SessionOptions {
  std::size_t max_frame_bytes = limits::kMaxFrameBytes;
  std::size_t max_request_bytes = walrus::max_request_bytes(kLargestMemory);  ///< in Kafka's protocol, and after HELLO
  /// Of requests and responses, including what pending requests may need. Beyond it, connections pipeline little.
  std::size_t max_client_bytes = kLargestMemory.writes;
  std::size_t max_large_frames_bytes = kLargestMemory.large_frames;
  std::size_t max_buffer_bytes = kLargestMemory.connection_buffers;  ///< beyond it, the group is_tight()
  std::size_t max_reply_bytes = kMaxResponseBudgetBytes;
  std::size_t max_stalled_reply_bytes = kLargestMemory.responses;  ///< with those that wait for other nodes
  std::size_t max_socket_bytes = kLargestMemory.socket_buffers;
  std::uint64_t bytes_per_second = 0;  ///< of requests and replies of one connection; 0: no limit
  NodeId node = {};                    ///< for HELLO
  std::chrono::milliseconds sweep_interval = std::chrono::seconds(1);
  std::chrono::milliseconds partial_frame_timeout = limits::kPartialFrameTimeout;
  std::chrono::milliseconds stalled_reply_timeout = limits::kStalledReplyTimeout;
  std::chrono::milliseconds exhausted_response_timeout = kExhaustedResponseTimeout;
  std::chrono::milliseconds linger_timeout = limits::kLingerTimeout;
  std::chrono::milliseconds login_timeout = limits::kLoginTimeout;
  UserRates* user_rates = nullptr;        ///< shared by all loops; outlives the group
  QuotaUsage* quota_usage = nullptr;      ///< shared by all loops; outlives the group
  io::Loop* loop = nullptr;               ///< null: requests are not timed, and TLS handshakes are not paced
  io::Admission* admission = nullptr;     ///< of writes; outlives the group. Needs `loop`. Null: all are admitted
  io::FetchReads* fetch_reads = nullptr;  ///< outlives the group; may be null
  std::function<bool()> peers_are_congested = {};                     ///< for FrameTurns; may be empty
  std::shared_ptr<Counters> counters = std::make_shared<Counters>();  ///< of the loop; never null

  /// Sets all limits of memory.
  void limit_to(const MemoryAmounts& memory);
};

/// Client connections of all shards together; any thread.
struct ConnectionCount {
  std::atomic<std::size_t> open{0};
  /// Shared by all counts of a node. It starts from the wall clock, so that ids from before a restart are not reused.
  std::shared_ptr<std::atomic<std::uint64_t>> next_id = std::make_shared<std::atomic<std::uint64_t>>(1);
};

class SessionGroup {
 public:
  SessionGroup(boost::asio::io_context& context, SessionOptions options, std::shared_ptr<ConnectionCount> count);
  ~SessionGroup();
  SessionGroup(const SessionGroup&) = delete;
  SessionGroup& operator=(const SessionGroup&) = delete;

  /// Takes over a connection that `count` already includes. With a `refusal` the client gets that error and is closed.
  /// `tls` is the port's TLS context, or null; it outlives the group.
  void adopt(boost::asio::ip::tcp::socket socket, const MakeProtocol& make_protocol, std::optional<Error> refusal = {},
             const TlsPort* tls = nullptr, PortToken token = {});

  /// Completes the requests in flight, for `timeout` at most, closes all sessions, then runs `stopped`. It does not
  /// wait for a client that reads nothing. Clients may send for another limits::kGoodbyeTime: the errors tell them
  /// that those requests were not executed.
  void stop(std::chrono::milliseconds timeout, std::move_only_function<void()> stopped);

  /// Sets the limits of connections that begin from now on.
  void set_limits(std::size_t max_frame_bytes, std::uint64_t bytes_per_second) {
    options_.max_frame_bytes = max_frame_bytes;
    options_.bytes_per_second = bytes_per_second;
  }

  /// Users or ACLs have changed.
  void on_access_change();

  std::vector<ConnectionInfo> describe_sessions() const;
  /// False when the group has no such connection.
  bool close_session(std::uint64_t id);

  std::size_t sessions() const { return sessions_.size(); }
  /// Bytes in memory for all sessions together, plus those that their pending requests may need.
  std::size_t buffered_bytes() const { return used_.buffered; }
  /// What the sessions use, apart from their writes, which the admission counts.
  MemoryAmounts memory() const;
  /// Memory that the sessions have allocated for buffers, used or not.
  std::size_t buffer_bytes() const;
  bool stopping() const { return static_cast<bool>(stopped_); }

  /// Any thread.
  boost::asio::io_context& context() { return context_; }

  // For sessions.
  const SessionOptions& options() const { return options_; }
  std::uint64_t next_connection_id() { return count_->next_id->fetch_add(1, std::memory_order_relaxed); }
  std::vector<char>& read_buffer() { return read_buffer_; }
  /// turn() is called at the end of this turn of the loop.
  void schedule(std::shared_ptr<ClientSession> session);
  void remove(ClientSession& session);
  void change_buffered(std::size_t before, std::size_t now) { used_.buffered += now - before; }
  void change_charges(const SessionCharges& before, const SessionCharges& now);
  /// The sessions have too many buffers. They read little at a time, and keep no empty buffer.
  bool is_tight() const { return used_.buffers >= options_.max_buffer_bytes; }
  /// For Socket::limit_buffers().
  std::optional<std::size_t> socket_share() const;
  /// Where the first steps of TLS handshakes wait, or the later ones. Null without SessionOptions::loop.
  io::SlowLane* handshake_lane(bool is_first_step) {
    return (is_first_step ? new_handshakes_ : begun_handshakes_).get();
  }
  ByteBudget& large_frames() { return large_frames_; }
  ByteBudget& delayed_frames() { return delayed_frames_; }
  FrameTurns& frame_turns() { return frame_turns_; }
  FairOrder& large_frame_order() { return large_frame_order_; }
  ResponseBudget& response_budget() { return response_budget_; }
  /// As ResponseBudget::wait().
  void wait_for_response_budget(std::size_t bytes, std::function<bool()> granted);
  /// Calls ResponseReservation::on_client_caught_up() when the client has read its responses, or the budget is idle.
  void wait_until_read(std::weak_ptr<ClientSession> session);
  bool exhausted() const { return used_.buffered >= options_.max_client_bytes; }
  /// Number of the current sweep; the coarse clock of the deadlines.
  std::uint64_t sweep_number() const { return sweep_number_; }
  Counters& counters() const { return *options_.counters; }
  std::uint64_t sweeps_in(std::chrono::milliseconds time) const;

 private:
  void divide_socket_buffers();
  void run_scheduled();
  void arm_sweep();
  void sweep();
  void arm_budget_check();
  void check_response_budget();
  void await_goodbyes();
  void close_done_sessions();
  void finish_stop();

  boost::asio::io_context& context_;
  SessionOptions options_;
  std::shared_ptr<ConnectionCount> count_;
  std::vector<char> read_buffer_;
  ByteBudget large_frames_;
  ByteBudget delayed_frames_;
  FrameTurns frame_turns_;
  FairOrder large_frame_order_;
  SocketBuffers socket_buffers_;
  ResponseBudget response_budget_;
  std::unique_ptr<io::SlowLane> new_handshakes_;
  std::unique_ptr<io::SlowLane> begun_handshakes_;  // so that none waits behind a storm twice
  std::vector<std::shared_ptr<ClientSession>> sessions_;
  std::vector<std::shared_ptr<ClientSession>> scheduled_;
  std::vector<std::shared_ptr<ClientSession>> running_;  // what run_scheduled() works on; kept for its memory
  SessionCharges used_;
  std::uint64_t sweep_number_ = 0;
  bool sweeping_ = false;
  std::deque<std::weak_ptr<ClientSession>> slow_readers_;  // clients that must read before they get more responses
  unsigned budget_checks_ = 0;
  bool budget_check_armed_ = false;
  boost::asio::steady_timer sweep_timer_;
  boost::asio::steady_timer budget_timer_;
  boost::asio::steady_timer goodbye_timer_;
  boost::asio::steady_timer stop_timer_;
  boost::asio::steady_timer stop_check_timer_;
  std::move_only_function<void()> stopped_;
};

}  // namespace walrus::net
