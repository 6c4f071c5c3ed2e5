// Keeps a failure that repeats from making segments in a loop. When a failure ends a segment without an acknowledged
// record, the next such segment of the partition has to last a while, twice as long each time, up to a minute.
//
// Each shard counts for itself. The controller replaces a leader that is down without asking here. Loop thread only.
#pragma once

#include <chrono>
#include <cstddef>
#include <unordered_map>

#include "base/ids.h"
#include "base/retry_delay.h"
#include "io/loop.h"

namespace walrus::leader {

class RollBackoff {
 public:
  static constexpr auto kFirstDelay = std::chrono::milliseconds(250);
  static constexpr auto kLongestDelay = std::chrono::minutes(1);

  explicit RollBackoff(io::Loop& loop) : loop_(loop) {}

  /// Whether a failure may end the segment with this epoch now. Once true, the result stays true for that segment.
  bool allows_end(PartitionId partition, Epoch epoch, bool has_records);

 private:
  struct Ended {
    Epoch epoch;
    io::TimePoint next_from{};
    RetryDelay delay{kFirstDelay, kLongestDelay};
  };
  void forget_old();

  io::Loop& loop_;
  std::unordered_map<PartitionId, Ended> ended_;  // the last empty segment that a failure has ended
  std::size_t forget_at_ = 0;                     // the size of ended_ at which forget_old() runs
};

}  // namespace walrus::leader
