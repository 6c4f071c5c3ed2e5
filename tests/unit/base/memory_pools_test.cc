#include "base/memory_pools.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <random>

namespace walrus {
namespace {

std::uint64_t sum_of(const PoolBytes& sizes) { return std::reduce(sizes.begin(), sizes.end()); }

TEST(MemoryPools, NeverExceedTheMemoryAndNeverShrinkWithMoreOfIt) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 10'000; ++round) {
    const auto shards = static_cast<std::uint32_t>(1 + random() % limits::kMaxShards);
    const std::uint64_t total = min_memory_bytes(shards) + (random() >> (28 + random() % 12));
    const PoolBytes sizes = bytes_by_pool(divide_memory(total, shards), shards);
    const PoolBytes larger = bytes_by_pool(divide_memory(total + total / 10, shards), shards);
    const PoolBytes largest = bytes_by_pool(kLargestMemory, shards);
    const std::uint64_t divided = total - reserved_memory_bytes(total);
    ASSERT_LE(sum_of(sizes), divided) << total;
    ASSERT_GE(sum_of(sizes), std::min(divided, sum_of(largest)) / 100 * 99) << total;
    for (std::size_t i = 0; i < sizes.size(); ++i) {
      ASSERT_TRUE(sizes[i] > 0 && sizes[i] <= larger[i] && larger[i] <= largest[i]) << kMemoryPools[i].name << total;
    }
  }
}

TEST(MemoryPools, HaveTheirPercentagesUntilOneIsAtItsLargest) {
  const PoolBytes sizes = bytes_by_pool(divide_memory(256 * limits::kMiB, 1));
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    EXPECT_NEAR(static_cast<double>(sizes[i]), 1.92 * limits::kMiB * kMemoryPools[i].percent, 4'096)
        << kMemoryPools[i].name;
  }
}

TEST(MemoryPools, StopAtTheMinimumAndAtTheLargest) {
  EXPECT_EQ(divide_memory(1, 2), divide_memory(min_memory_bytes(2), 2));
  EXPECT_EQ(divide_memory(std::uint64_t{1} << 60, limits::kMaxShards), kLargestMemory);
}

}  // namespace
}  // namespace walrus
