// Finds out what kind of disk a node has: a fast one such as a local SSD, or a volume behind a network
// (docs/internals/adr/0062). A disk can be neither, and is so until it has shown more.
//
// Any thread. Takes no lock: an update that is lost between two threads changes a finding by little.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "io/disk_rates.h"
#include "io/loop.h"

namespace walrus::io {

class DiskSpeed {
 public:
  /// `stated_bytes_per_second` decides whether the disk is fast, unless it is 0.
  explicit DiskSpeed(std::uint64_t stated_bytes_per_second);

  /// For each write of a write-ahead log that has succeeded. `is_saturated`: the disk's bandwidth limits the writers.
  void on_wal_latency(Duration latency, bool is_saturated, TimePoint now);
  /// `piece_latency` is that of a whole piece, if one has just ended.
  void on_throughput(const Throughput& throughput, std::optional<Duration> piece_latency, TimePoint now);

  /// Processor time is scarcer than this disk's bandwidth.
  bool is_fast() const { return fast_for_.load(std::memory_order_relaxed) > Duration(0); }
  /// All recent writes of the logs were as slow as those of a cloud volume, whose operations are scarce.
  bool is_volume() const;

 private:
  void judge(bool seems_fast, TimePoint now);

  const bool is_stated_;
  std::atomic<Duration> fast_for_{};  // how much longer the disk may be in use without a sign of speed
  std::atomic<TimePoint> used_at_{};
  std::atomic<std::uint32_t> slow_writes_{0};  // in a row
};

}  // namespace walrus::io
