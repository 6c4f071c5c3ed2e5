#include "io/delay_window.h"

#include <algorithm>
#include <utility>

namespace walrus::io {
namespace {

/// The next latencies still come from the larger window, so each round trip corrects only this share of an excess.
constexpr double kShrinkGain = 0.5;
/// The target is at least this many times the latency without a queue, or the window could not grow.
constexpr double kTargetOverLatency = 1.5;
/// The target falls sooner than it rises: a high latency may come from the queue of another node.
constexpr double kTargetRiseGain = 0.25;

}  // namespace

void DelayWindow::learn(std::uint64_t done, std::uint64_t in_flight, Duration latency) {
  move_target(done, in_flight, latency);
  const bool is_used = 2 * in_flight >= bytes_;
  was_used_ = was_used_ || is_used;
  // By Little's law, the window that meets the target is the present one times this ratio.
  const double ratio =
      static_cast<double>(target_.count()) / static_cast<double>(std::max(latency, Duration(1)).count());
  const auto share_of_done = [done](double share) {
    return static_cast<std::uint64_t>(static_cast<double>(done) * share);
  };
  if (ratio < 1) {
    // The part of the window that is not in use would let the queue grow on, until the shrinking reaches it.
    bytes_ = std::min(bytes_, std::max(in_flight, kFirstBytes));
    bytes_ -= std::min(share_of_done(kShrinkGain * (1 - ratio)), bytes_ - kMinBytes);
  } else if (is_used) {
    bytes_ = std::min(bytes_ + share_of_done(std::min(ratio - 1, 1.0)), options_.max_bytes);
  }
}

/// Only work that had about the smallest window to itself can raise the target. Otherwise a queue would raise its own
/// limit.
void DelayWindow::move_target(std::uint64_t done, std::uint64_t in_flight, Duration latency) {
  const auto excess = kTargetOverLatency * latency - target_;
  const bool rises = excess > Duration(0);
  if (rises && (bytes_ > std::max(done, 2 * kMinBytes) || in_flight < bytes_)) return;
  const double share = static_cast<double>(done) / static_cast<double>(in_flight);
  target_ += std::chrono::duration_cast<Duration>(excess * share * (rises ? kTargetRiseGain : 1));
  target_ = std::clamp(target_, options_.target, kMaxTarget);
}

void DelayWindow::forget_if_unused() {
  if (!std::exchange(was_used_, false)) bytes_ = std::max(bytes_ / 2, kFirstBytes);
}

}  // namespace walrus::io
