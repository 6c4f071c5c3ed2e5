// Enforces each user's quota (bytes per second) on this node, over all the user's connections.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "io/loop.h"

namespace walrus::net {

/// The traffic of one user. Any thread.
class UserRate {
 public:
  /// Records that `bytes` were transferred. Returns how long to wait before the next transfer.
  io::Duration charge(std::size_t bytes, std::uint64_t bytes_per_second, io::TimePoint now) {
    const std::int64_t cost = nanoseconds_for(bytes, bytes_per_second);
    const std::int64_t since = now.time_since_epoch().count();
    std::int64_t before = free_at_.load(std::memory_order_relaxed);
    std::int64_t after = 0;
    do {
      after = std::max(before, since) + cost;
    } while (!free_at_.compare_exchange_weak(before, after, std::memory_order_relaxed));
    return io::Duration(after - since);
  }
  /// What charge() would return.
  io::Duration wait_after(std::size_t bytes, std::uint64_t bytes_per_second, io::TimePoint now) const {
    const std::int64_t owed = free_at_.load(std::memory_order_relaxed) - now.time_since_epoch().count();
    return io::Duration(std::max<std::int64_t>(owed, 0) + nanoseconds_for(bytes, bytes_per_second));
  }

 private:
  static std::int64_t nanoseconds_for(std::size_t bytes, std::uint64_t bytes_per_second) {
    return static_cast<std::int64_t>(bytes * 1e9 / static_cast<double>(bytes_per_second));
  }

  std::atomic<std::int64_t> free_at_ = 0;
};

/// Finds the rate of a user; a rate lives as long as one of the user's connections refers to it. Any thread.
class UserRates {
 public:
  std::shared_ptr<UserRate> of(const std::string& user) {
    const std::lock_guard lock(mutex_);
    std::erase_if(rates_, [](const auto& one) { return one.second.expired(); });
    auto& entry = rates_[user];
    auto rate = entry.lock();
    if (!rate) entry = rate = std::make_shared<UserRate>();
    return rate;
  }

 private:
  std::mutex mutex_;
  std::map<std::string, std::weak_ptr<UserRate>> rates_;
};

}  // namespace walrus::net
