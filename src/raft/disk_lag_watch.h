// Notices when a member's disk stores entries much later than the disks of a majority. Loop thread only.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <utility>

#include "io/loop.h"

namespace walrus::raft {

class DiskLagWatch {
 public:
  DiskLagWatch(io::Loop& loop, std::function<void()> lags) : loop_(loop), lags_(std::move(lags)) {}

  /// Call when either index has moved. `latency`: of the last writes.
  void watch(std::uint64_t durable_index, std::uint64_t commit_index, io::Duration latency) {
    if (durable_index >= awaited_index_) timer_.cancel();
    if (timer_.armed() || durable_index >= commit_index) return;
    awaited_index_ = commit_index;
    timer_ = loop_.after(std::clamp(kWritesOfLag * latency, kDiskLag, kLagOfBusyDisk), [this] { lags_(); });
  }
  void cancel() { timer_.cancel(); }

 private:
  /// How much later than on a majority an entry may become durable here. On a busy disk, an entry may wait for
  /// several other writes.
  static constexpr io::Duration kDiskLag = std::chrono::milliseconds(1500);
  static constexpr io::Duration kLagOfBusyDisk = std::chrono::seconds(6);
  static constexpr int kWritesOfLag = 8;

  io::Loop& loop_;
  const std::function<void()> lags_;
  std::uint64_t awaited_index_ = 0;  // committed by others, but not durable here when timer_ was set
  io::Timer timer_;
};

}  // namespace walrus::raft
