// A histogram of durations with fixed bucket bounds, as in Prometheus. One thread.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <numeric>

namespace walrus {

struct DurationHistogram {
  /// The upper bounds of the buckets. One more bucket takes everything longer.
  static constexpr std::array<std::int64_t, 15> kBoundsMicros = {100,     250,     500,       1'000,     2'500,
                                                                 5'000,   10'000,  25'000,    50'000,    100'000,
                                                                 250'000, 500'000, 1'000'000, 2'500'000, 10'000'000};
  static constexpr std::size_t kBuckets = kBoundsMicros.size() + 1;

  std::array<std::uint64_t, kBuckets> counts = {};
  std::uint64_t sum_nanos = 0;

  void add(std::chrono::nanoseconds time, std::uint64_t count = 1) {
    std::size_t bucket = 0;
    while (bucket < kBoundsMicros.size() && time.count() > kBoundsMicros[bucket] * 1'000) ++bucket;
    counts[bucket] += count;
    sum_nanos += static_cast<std::uint64_t>(time.count()) * count;
  }
  std::uint64_t count() const { return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0}); }

  DurationHistogram& operator+=(const DurationHistogram& other) {
    for (std::size_t i = 0; i < kBuckets; ++i) counts[i] += other.counts[i];
    sum_nanos += other.sum_nanos;
    return *this;
  }
};

}  // namespace walrus
