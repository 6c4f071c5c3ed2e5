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
    bool is_saved_up = false;  ///< its connection has taken less than its share, by at least this frame
    /// For ByteBudget::wait(). A frame that is saved up goes first, also before those left over from earlier rounds. Of
    /// other frames with the same start, a small one goes first.
    std::int64_t rank() const { return is_saved_up ? INT64_MIN : start + std::min(bytes, kSavedBytes); }
  };

  Place after(const Place& last, std::size_t bytes) const {
    const std::int64_t start = std::max(last.start + last.bytes, now_ - kSavedBytes);
    const auto size = static_cast<std::int64_t>(bytes);
    return {.start = start, .bytes = size, .is_saved_up = start + size <= now_};
  }
  Place without_savings() const { return {.start = now_}; }
  /// All connections earn their share of the frame. Otherwise a light one would earn nothing during a long round.
  void on_granted(const Place& place, std::size_t still_waiting) {
    now_ = std::max(now_ + place.bytes / static_cast<std::int64_t>(still_waiting + 1), place.start);
  }

 private:
  /// What a connection can save up while it is idle, to go before those that are not.
  static constexpr std::int64_t kSavedBytes = 64 * limits::kKiB;

  std::int64_t now_ = 0;
};

}  // namespace walrus::net
