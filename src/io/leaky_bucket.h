// The account of a rate limit: each transfer adds the time that it takes at the rate, and time drains it. Pure: time is
// passed as an argument. One thread at a time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "io/loop.h"

namespace walrus::io {

class LeakyBucket {
 public:
  /// The longest that a bucket takes to drain. Far below the overflow of a Duration.
  static constexpr Duration kMaxLevel = std::chrono::hours(24 * 365);

  /// `rate` is above 0.
  static Duration time_for(double amount, std::uint64_t rate) {
    const double nanoseconds =
        std::min(amount * 1e9 / static_cast<double>(rate), static_cast<double>(kMaxLevel.count()));
    return Duration(static_cast<std::int64_t>(nanoseconds));
  }

  /// How long it takes until the bucket is empty.
  Duration level(TimePoint now) const { return empty_at_ > now ? empty_at_ - now : Duration(0); }
  /// Returns the new level. What exceeds `capacity` is forgiven.
  Duration add(double amount, std::uint64_t rate, TimePoint now, Duration capacity = kMaxLevel) {
    empty_at_ = now + std::min(level(now) + time_for(amount, rate), capacity);
    return empty_at_ - now;
  }

 private:
  TimePoint empty_at_{};
};

}  // namespace walrus::io
