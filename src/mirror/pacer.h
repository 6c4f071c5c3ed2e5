// Lets a loop serve others while a flow works through many batches. Loop thread only.
#pragma once

#include <cstdint>

#include "base/limits.h"
#include "io/flow.h"

namespace walrus::mirror {

/// `if (pacer.should_yield(bytes)) co_await pacer.next_turn();`
class Pacer {
 public:
  explicit Pacer(io::Loop& loop) : loop_(loop) {}

  /// Counts the bytes that were just worked on.
  bool should_yield(std::uint64_t bytes) {
    work_ = work_ + bytes < kWorkPerTurn ? work_ + bytes : 0;
    return work_ == 0;
  }
  auto next_turn() { return io::next_turn(loop_); }

 private:
  static constexpr std::uint64_t kWorkPerTurn = 512 * limits::kKiB;

  io::Loop& loop_;
  std::uint64_t work_ = 0;
};

}  // namespace walrus::mirror
