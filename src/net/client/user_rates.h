// Enforces each user's quota (bytes per second) on this node, over all the user's connections.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "io/leaky_bucket.h"
#include "io/loop.h"

namespace walrus::net {

/// The traffic of one user. Any thread.
class UserRate {
 public:
  /// Records that `bytes` were transferred. Returns how long to wait before the next transfer.
  io::Duration charge(std::size_t bytes, std::uint64_t bytes_per_second, io::TimePoint now) {
    const std::lock_guard lock(mutex_);
    return bucket_.add(static_cast<double>(bytes), bytes_per_second, now);
  }
  /// What charge() would return.
  io::Duration wait_after(std::size_t bytes, std::uint64_t bytes_per_second, io::TimePoint now) const {
    const std::lock_guard lock(mutex_);
    return io::LeakyBucket(bucket_).add(static_cast<double>(bytes), bytes_per_second, now);
  }

 private:
  mutable std::mutex mutex_;
  io::LeakyBucket bucket_;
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
