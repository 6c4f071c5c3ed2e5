// Repeats an action after a pause that doubles as long as nothing succeeds. Loop thread only.
#pragma once

#include <functional>
#include <utility>

#include "base/retry_delay.h"
#include "io/loop.h"

namespace walrus::broker {

class RetryTimer {
 public:
  RetryTimer(io::Loop& loop, std::function<void()> action) : loop_(loop), action_(std::move(action)) {}

  /// Runs the action after the next pause, unless it is about to run anyway.
  void arm() {
    if (!timer_.armed()) timer_ = loop_.after(delay_.next(), [this] { action_(); });
  }
  /// Something has succeeded: the next pause is short.
  void shorten() { delay_.reset(); }
  /// Cancels the pending action, and makes the next pause short.
  void cancel() {
    timer_.cancel();
    shorten();
  }

 private:
  io::Loop& loop_;
  std::function<void()> action_;
  RetryDelay delay_{std::chrono::milliseconds(20), std::chrono::milliseconds(500)};
  io::Timer timer_;
};

}  // namespace walrus::broker
