// The clock for whatever expires. It stands still while the process does: after a virtual machine was frozen for days,
// the monotonic clock may include them, and all that was kept for a retry or a restore would expire at once.
//
// It agrees with the loop's clock until the first pause, and is never ahead of it. Loop thread only.
#pragma once

#include <algorithm>
#include <chrono>

#include "io/loop.h"

namespace walrus::io {

class RunningClock {
 public:
  /// A pause counts as at most this long.
  static constexpr Duration kLongestStep = std::chrono::seconds(10);

  explicit RunningClock(Loop& loop) : loop_(loop) {}
  RunningClock(const RunningClock&) = delete;
  RunningClock& operator=(const RunningClock&) = delete;

  /// Pauses are noticed from the first call on.
  void start() {
    if (!timer_.armed()) tick();
  }
  /// As of this turn of the loop.
  TimePoint now() const { return std::min(loop_.turn_time(), counts_until_) - paused_; }

 private:
  void tick() {
    const TimePoint time = loop_.turn_time();
    if (time > counts_until_) paused_ += time - counts_until_;
    counts_until_ = time + kLongestStep;
    timer_ = loop_.after(kLongestStep / 2, [this] { tick(); });
  }

  Loop& loop_;
  TimePoint counts_until_ = TimePoint::max();
  Duration paused_{0};
  Timer timer_;
};

}  // namespace walrus::io
