// Withholds trust from something that fails again and again. One failure is forgiven at once. After the next, trust
// returns only when it has worked for limits::kDegradedPause, and that pause doubles with each further one. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "base/limits.h"
#include "base/retry_delay.h"
#include "io/loop.h"

namespace walrus::controller {

class HoldDown {
 public:
  /// After this much trusted time, a failure counts as the first one again.
  static constexpr auto kForgottenAfter = std::chrono::seconds(30);
  static constexpr auto kMaxPause = std::chrono::minutes(2);

  bool is_repeat(io::TimePoint failed_at) const { return until_ && failed_at - *until_ < kForgottenAfter; }
  bool holds(io::TimePoint now) const { return until_ && now < *until_; }

  /// It works again.
  void recover(io::TimePoint failed_at, io::TimePoint now) {
    if (!until_ || !is_repeat(failed_at)) {
      pause_.reset();
      until_ = now;
    } else if (failed_at < *until_) {
      until_ = std::max(*until_, now + limits::kDegradedPause);
    } else {
      until_ = now + pause_.next();
    }
  }

 private:
  std::optional<io::TimePoint> until_;
  RetryDelay pause_{limits::kDegradedPause, kMaxPause};
};

}  // namespace walrus::controller
