// The classes of work that share a disk (disk_scheduler.h).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace walrus::io {

enum class DiskClass : std::uint8_t {
  kWal,    ///< never waits in the scheduler
  kRaft,   ///< never waits in the scheduler
  kReads,  ///< that a client or a follower waits for
  kFlush,  ///< writes and syncs of segment files
  kRepair,
  kCleaning,
  kUploads,
  kScrub,
};

inline constexpr std::size_t kDiskClasses = 8;
inline constexpr std::array<std::string_view, kDiskClasses> kDiskClassNames = {
    "wal", "raft", "reads", "flush", "repair", "cleaning", "uploads", "scrub"};

/// What a request takes of a disk. Cloud volumes limit both.
struct DiskCost {
  /// Cloud volumes count a larger request as several operations.
  static constexpr std::uint64_t kMaxOperationBytes = 256 << 10;

  std::uint64_t bytes = 0;
  std::uint64_t operations = 0;

  static DiskCost of_transfer(std::uint64_t bytes) {
    return {bytes, (bytes + kMaxOperationBytes - 1) / kMaxOperationBytes};
  }
};

/// What one class has asked of a disk since the start.
struct DiskUsage {
  std::uint64_t read_bytes = 0;
  std::uint64_t written_bytes = 0;
  std::uint64_t operations = 0;
  std::uint64_t wait_ns = 0;  ///< time in which a shard had a request waiting for its turn; the sum over the shards
};

/// A disk's scheduler as the metrics show it.
struct DiskFigures {
  std::array<DiskUsage, kDiskClasses> usage = {};
  std::uint64_t window_bytes = 0;
  std::uint64_t peak_bytes_per_second = 0;
  bool is_fast = false;
};

}  // namespace walrus::io
