#include "io/wal_pacer.h"

#include <algorithm>
#include <chrono>

namespace walrus::io {
namespace {

/// What a cloud volume has unless more is paid for. Assumed for a disk whose writes are all as slow as a volume's.
constexpr std::uint64_t kVolumeOperationsPerSecond = 3'000;
/// The logs' part of the operations. With the writes of the segment files that makes about half.
constexpr std::uint64_t kLogPercent = 40;
/// A larger write is worth its operation: the bandwidth runs short first.
constexpr std::uint64_t kPacedWriteBytes = 128 << 10;
/// The writes that may start at once after a pause, such as those of one request.
constexpr int kBurstWrites = 16;
/// A log is alone once no other has asked for this long.
constexpr Duration kSharingLasts = std::chrono::seconds(1);

Duration turn_interval(std::uint64_t operations_per_second) {
  const std::uint64_t operations = operations_per_second != 0 ? operations_per_second : kVolumeOperationsPerSecond;
  return Duration(std::chrono::seconds(1)) * 100 / kLogPercent / operations;
}

}  // namespace

WalPacer::WalPacer(std::uint64_t operations_per_second, const DiskSpeed& speed)
    : is_stated_(operations_per_second != 0), interval_(turn_interval(operations_per_second)), speed_(speed) {}

bool WalPacer::paces(std::uint64_t bytes) const {
  if (bytes >= kPacedWriteBytes) return false;
  return is_stated_ || speed_.is_volume();
}

TimePoint WalPacer::take_turn(const void* log, TimePoint now) {
  const void* const other = last_log_.exchange(log, std::memory_order_relaxed);
  if (other != log && other != nullptr) {
    shared_until_.store(now + kSharingLasts, std::memory_order_relaxed);
  } else if (now >= shared_until_.load(std::memory_order_relaxed)) {
    return now;
  }
  TimePoint last = last_turn_.load(std::memory_order_relaxed);
  TimePoint turn;
  do {
    turn = std::max(last + interval_, now - kBurstWrites * interval_);
  } while (!last_turn_.compare_exchange_weak(last, turn, std::memory_order_relaxed));
  return turn;
}

}  // namespace walrus::io
