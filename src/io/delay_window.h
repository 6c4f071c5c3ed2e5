// Learns how many bytes of work may be in flight, so that the work takes about a target time
// (docs/internals/adr/0079). The window grows while work is done sooner, and shrinks while it takes longer. So it needs
// to know neither which resource is full, nor its capacity.
//
// Pure; one thread.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/limits.h"
#include "io/loop.h"

namespace walrus::io {

class DelayWindow {
 public:
  static constexpr std::uint64_t kMinBytes = 32 * limits::kKiB;
  static constexpr std::uint64_t kFirstBytes = 512 * limits::kKiB;
  /// Where work takes longer than the target even without a queue, the target rises up to this time.
  static constexpr Duration kMaxTarget = std::chrono::milliseconds(500);

  struct Options {
    Duration target;
    std::uint64_t max_bytes;
  };
  explicit DelayWindow(Options options) : options_(options), target_(options.target) {}

  std::uint64_t bytes() const { return bytes_; }
  Duration target() const { return target_; }

  /// `done` bytes have taken `latency`. `in_flight` includes them.
  void on_done(std::uint64_t done, std::uint64_t in_flight, Duration latency) {
    if (2 * in_flight >= bytes_ || latency > target_ || target_ > options_.target) learn(done, in_flight, latency);
  }
  /// To be called about once a second: a window that is not used says nothing about the work that comes next.
  void forget_if_unused();

 private:
  void learn(std::uint64_t done, std::uint64_t in_flight, Duration latency);
  void move_target(std::uint64_t done, std::uint64_t in_flight, Duration latency);

  const Options options_;
  Duration target_;
  std::uint64_t bytes_ = kFirstBytes;
  bool was_used_ = false;
};

}  // namespace walrus::io
