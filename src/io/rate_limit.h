// Limits the total bytes per second of all who share it. Pure: time is passed as an argument. One thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include "io/leaky_bucket.h"
#include "io/loop.h"

namespace walrus::io {

class RateLimit {
 public:
  /// 0: no limit.
  explicit RateLimit(std::uint64_t bytes_per_second) : bytes_per_second_(bytes_per_second) {}

  /// Accounts for `bytes` that were transferred. Returns how long to wait before the next transfer.
  Duration charge(std::size_t bytes, TimePoint now) {
    if (bytes_per_second_ == 0) return Duration(0);
    return bucket_.add(static_cast<double>(bytes), bytes_per_second_, now);
  }

 private:
  std::uint64_t bytes_per_second_;
  LeakyBucket bucket_;
};

}  // namespace walrus::io
