// Spaces the small writes of the write-ahead logs that share a disk (docs/internals/adr/0064).
//
// Each shard has a log, so one request of small batches becomes a write of every shard. Eight shards would use up the
// operations of a cloud volume at a tenth of its bandwidth. A log that waits for its turn gathers more for each write.
//
// Any thread; takes no lock.
#pragma once

#include <atomic>
#include <cstdint>

#include "io/disk_speed.h"
#include "io/loop.h"

namespace walrus::io {

class WalPacer {
 public:
  /// `operations_per_second`: the disk's limit; 0: not stated. `speed` outlives the pacer.
  WalPacer(std::uint64_t operations_per_second, const DiskSpeed& speed);

  /// Whether a write of this size needs a turn: it is small, and the disk's operations are scarce.
  bool paces(std::uint64_t bytes) const;
  /// When the next write of `log` may start. A log that is alone never waits: it has at most two writes in flight.
  TimePoint take_turn(const void* log, TimePoint now);

 private:
  const bool is_stated_;
  const Duration interval_;
  const DiskSpeed& speed_;
  std::atomic<const void*> last_log_{nullptr};
  std::atomic<TimePoint> shared_until_{};
  std::atomic<TimePoint> last_turn_{};
};

}  // namespace walrus::io
