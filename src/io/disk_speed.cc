#include "io/disk_speed.h"

#include <algorithm>
#include <chrono>

namespace walrus::io {
namespace {

constexpr std::uint64_t kFastBytesPerSecond = 250'000'000;
/// A disk that is saturated below this rate is not fast any more, as a volume whose credit for bursts is used up.
constexpr std::uint64_t kSlowBytesPerSecond = 150'000'000;
/// No volume behind a network transfers a piece this fast.
constexpr Duration kFastLatency = std::chrono::microseconds(500);
/// Nor does it complete a write of any size this fast.
constexpr Duration kFastWalLatency = std::chrono::microseconds(300);
/// A disk is taken for a volume after kSlowWritesOfAVolume writes in a row that are no faster than this.
constexpr Duration kVolumeLatency = std::chrono::microseconds(600);
constexpr std::uint32_t kSlowWritesOfAVolume = 1'000;
/// How long a disk counts as fast while it is in use and shows no sign of that, since others may keep it busy.
constexpr Duration kFastLasts = std::chrono::seconds(5);
/// The rest of a longer time between two requests is no use of the disk.
constexpr Duration kMaxGapInUse = std::chrono::milliseconds(100);

/// Runs halve the bytes of a record. If they also take a third off the disk's rate, what is left of their gain is not
/// worth their operations and processor time: the disk's syncs limit them, and not its bandwidth.
std::uint64_t rate_of_fast_disk(std::optional<std::uint64_t> rate_with_runs) {
  if (!rate_with_runs) return kFastBytesPerSecond;
  return std::clamp(*rate_with_runs * 3 / 2, kSlowBytesPerSecond, kFastBytesPerSecond);
}

}  // namespace

DiskSpeed::DiskSpeed(std::uint64_t stated_bytes_per_second) : is_stated_(stated_bytes_per_second != 0) {
  if (stated_bytes_per_second >= kFastBytesPerSecond) fast_for_ = kFastLasts;
}

/// A disk whose rate is capped lets some writes through at once, however long the others wait.
void DiskSpeed::on_wal_latency(Duration latency, bool is_saturated, TimePoint now) {
  const std::uint32_t before = slow_writes_.load(std::memory_order_relaxed);
  const std::uint32_t after = latency < kVolumeLatency ? 0 : std::min(before + 1, kSlowWritesOfAVolume);
  if (after != before) slow_writes_.store(after, std::memory_order_relaxed);
  judge(latency < kFastWalLatency && !is_saturated, now);
}

void DiskSpeed::on_throughput(const Throughput& throughput, std::optional<Duration> piece_latency, TimePoint now) {
  const std::uint64_t bytes_per_second = throughput.bytes_per_second();
  const bool is_saturated = throughput.is_saturated();
  if (is_saturated && bytes_per_second < kSlowBytesPerSecond && !is_stated_) fast_for_ = Duration(0);
  const bool responds_fast = piece_latency && *piece_latency < kFastLatency && !is_saturated;
  judge(responds_fast || bytes_per_second >= rate_of_fast_disk(throughput.rate_with_runs(now)), now);
}

bool DiskSpeed::is_volume() const { return slow_writes_.load(std::memory_order_relaxed) == kSlowWritesOfAVolume; }

void DiskSpeed::judge(bool seems_fast, TimePoint now) {
  if (is_stated_) return;
  constexpr auto kRelaxed = std::memory_order_relaxed;
  const Duration used = std::clamp(now - used_at_.load(kRelaxed), Duration(0), kMaxGapInUse);
  used_at_.store(now, kRelaxed);
  fast_for_.store(seems_fast ? kFastLasts : std::max(fast_for_.load(kRelaxed) - used, Duration(0)), kRelaxed);
}

}  // namespace walrus::io
