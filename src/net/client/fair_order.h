// Ranks the frames that wait for a ByteBudget, so that each connection gets the same bytes (start-time fair queueing).
// Pure; one thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/limits.h"

namespace walrus::net {

class FairOrder {
 public:
  /// A connection's last frame that has waited. In bytes.
  struct Place {
    std::int64_t start = INT64_MIN;
    std::int64_t bytes = 0;
    /// For ByteBudget::wait(). Of frames with the same start, a small one goes first.
    std::int64_t rank() const { return start + std::min(bytes, kSavedBytes); }
  };

  Place after(const Place& last, std::size_t bytes) const {
    return {std::max(last.start + last.bytes, now_ - kSavedBytes), static_cast<std::int64_t>(bytes)};
  }
  void on_granted(const Place& place) { now_ = std::max(now_, place.start); }

 private:
  /// What a connection can save up while it is idle, to go before those that are not.
  static constexpr std::int64_t kSavedBytes = 64 * limits::kKiB;

  std::int64_t now_ = 0;
};

}  // namespace walrus::net
