// One connection with its own thread: any thread submits requests, and callbacks get the replies.
//
// Happy path: submit() queues a call and wakes the thread. That sends queued requests without waiting for replies (at
// most kMaxInFlight), and runs each call's `done` in the order of the requests.
//
// Failure: a request that certainly was not executed (a transient ERR, a connection that broke before it was sent, no
// connection at all) is retried with backoff until the call's deadline; then `done` gets the last error. A call with an
// unknown outcome is retried only if it is `repeatable`. When a node returns only transient ERRs, the next address is
// tried.
//
// submit() from any thread; `done` runs on the channel's thread, must not block and may submit. When the channel stops,
// it fails the remaining calls with kNotSent, or with kOutcomeUnknown if the request was sent. The destructor fails
// calls that are submitted after that, on its own thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <tuple>
#include <vector>

#include "base/retry_delay.h"
#include "walrus/client/connection.h"

namespace walrus::client {

struct Call {
  using Clock = std::chrono::steady_clock;
  using Done = std::move_only_function<void(const Result<Reply>&)>;

  std::string request;
  bool repeatable = false;            ///< executing it twice is harmless
  bool retry = true;                  ///< false: `done` gets every failure at once
  std::chrono::milliseconds wait{0};  ///< how long the request asks the server to wait
  Clock::time_point deadline = Clock::time_point::max();
  Done done;
  RetryDelay pause{std::chrono::milliseconds(20), std::chrono::milliseconds(500)};  ///< before the next attempt
  bool maybe_executed = false;  ///< an earlier attempt may have been executed
  bool timed_out = false;       ///< `done` has run, since the deadline passed in flight; the reply is ignored
  /// Work from post_after_calls(), which `done` also runs.
  std::shared_ptr<std::vector<std::move_only_function<void()>>> afterwards{};
};

/// The reply timeout for a request whose overall timeout is `total`: about half, to leave time for another server.
std::chrono::milliseconds reply_timeout_within(std::chrono::milliseconds total);

class Channel {
 public:
  static constexpr std::size_t kMaxInFlight = 1024;
  static constexpr std::size_t kMaxUnsentBytes = 4 << 20;

  /// `owner`: the client or producer.
  Channel(Options options, const void* owner);
  ~Channel();
  /// Tells its thread to end. If calls of several channels submit to each other, stop and join all of them before
  /// destroying any.
  void stop();
  void join();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  void submit(Call call);
  /// Runs `work` on the channel's thread, after everything posted before.
  void post(std::move_only_function<void()> work);
  /// Runs `work` on the channel's thread, not before `when`.
  void post_at(Call::Clock::time_point when, std::move_only_function<void()> work);
  /// Runs `work` on the channel's thread once the call that was submitted last has its reply.
  void post_after_calls(std::move_only_function<void()> work);
  bool on_thread() const { return running == this; }
  static bool on_any_thread() { return running != nullptr; }
  static bool on_thread_of(const void* owner);

 private:
  static thread_local const Channel* running;  // the channel whose thread this is

  struct Later {
    Call::Clock::time_point when;
    std::uint64_t number = 0;  // breaks ties in `when`: what was posted first runs first
    std::move_only_function<void()> work;
    bool operator>(const Later& other) const { return std::tie(when, number) > std::tie(other.when, other.number); }
  };

  void run();
  /// False when the channel is to end.
  bool take_posted();
  void run_due();
  void enqueue(Call call);
  /// Fails all calls whose deadline has passed.
  void expire();
  bool can_send() const;
  bool leaving() const;
  void send_waiting();
  void receive_replies();
  void on_reply(const Reply& reply);
  void on_break(const Error& error);
  void retry(Call call, const Error& error);
  static void give_up(Call call, Error error);
  void fail_all();
  /// False while the process has no file descriptors left.
  bool open_descriptors();
  void arm();
  void wake() const;

  const void* const owner_;
  const bool may_leave_;  // there are other addresses
  Connection connection_;
  std::atomic<int> woken_ = -1;  // eventfd
  int timer_ = -1;               // timerfd
  // Used only by the channel's thread:
  std::deque<Call> waiting_;
  std::deque<Call> in_flight_;
  std::vector<Later> later_;  // a heap, the earliest first
  std::uint64_t later_count_ = 0;
  Call::Clock::time_point expiry_ = Call::Clock::time_point::max();  // no deadline of a call is before it
  unsigned refusals_ = 0;  // transient ERRs in a row: this node may be cut off while others are not
  // Shared:
  std::mutex mutex_;
  std::vector<std::move_only_function<void()>> posted_;
  bool stop_ = false;
  std::thread thread_;
};

}  // namespace walrus::client
