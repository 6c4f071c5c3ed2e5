// The event loop of one run() of a Consumer or Worker. The caller's thread handles a Client's results one by one,
// retries after retriable errors, and tracks when and why to stop. Results that arrive after the end are dropped.
//
// The caller's thread only, except for post().
#pragma once

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <utility>

#include "walrus/client/client.h"

namespace walrus::client {

class RunLoop {
 public:
  using Task = std::move_only_function<void()>;
  RunLoop(std::stop_token stop, std::function<void(const Error&)> on_retry)
      : stop_(std::move(stop)), on_retry_(std::move(on_retry)) {}

  void post(Task task, std::chrono::milliseconds delay = {}) { mailbox_->post(std::move(task), delay); }

  /// `make` starts a call that is safe to execute twice. `done` gets its value, a non-retriable error or, once the loop
  /// is ending, any error.
  template <class Make, class Done>
  void call(Make make, Done done) {
    make().then([this, mailbox = mailbox_, make, done](auto result) {
      mailbox->post(
          [this, make, done, result = std::move(result)]() mutable {
            if (result || ending() || !is_retriable(result.error())) return done(std::move(result));
            post([this, make, done] { call(make, done); }, kRetryPause);
            if (on_retry_) on_retry_(result.error());
          },
          {});
    });
  }

  /// `found` gets each partition of the topic once; `added`: it was created after the run began.
  using Found = std::function<void(std::uint32_t partition, bool added)>;
  void find_partitions(Client& client, const std::string& topic, const Found& found, std::uint32_t known = 0);

  /// A call that waits needs a connection and a thread. So with few partitions the server waits for records, and with
  /// many the loop pauses after an empty reply.
  std::chrono::milliseconds server_wait() const { return partitions_ <= kMaxWaiting ? kWait : kNoWait; }
  std::chrono::milliseconds idle_pause() const {
    return partitions_ <= kMaxWaiting ? kNoWait : std::max(kMinIdlePause, std::chrono::milliseconds(partitions_ / 2));
  }

  bool ending() const { return stop_.stop_requested() || !outcome_ || thrown_; }
  /// Ends the loop. The first error is its outcome.
  void fail(const Error& error);
  /// Like fail(), but ignores the error if the loop is already ending. For calls whose reply nobody needs then.
  void fail_unless_ending(const Error& error);
  /// Runs tasks until the loop is ending and `finished` returns true. An exception from a task ends the loop, and is
  /// rethrown at the end.
  Result<void> run(const std::function<bool()>& finished);

 private:
  static constexpr std::chrono::milliseconds kRetryPause{200};
  static constexpr std::chrono::milliseconds kWait{1'000};
  static constexpr std::chrono::milliseconds kNoWait{0};
  static constexpr std::chrono::milliseconds kMinIdlePause{50};
  static constexpr std::uint32_t kMaxWaiting = 32;

  class Mailbox {
   public:
    void post(Task task, std::chrono::milliseconds delay);
    Task take();

   private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::multimap<std::chrono::steady_clock::time_point, Task> tasks_;
  };

  static bool is_retriable(const Error& error) { return error.may_retry() || error.kind == ErrorKind::kOutcomeUnknown; }

  const std::stop_token stop_;
  const std::function<void(const Error&)> on_retry_;
  const std::shared_ptr<Mailbox> mailbox_ = std::make_shared<Mailbox>();
  std::uint32_t partitions_ = 0;
  Result<void> outcome_;
  std::exception_ptr thrown_;
};

}  // namespace walrus::client
