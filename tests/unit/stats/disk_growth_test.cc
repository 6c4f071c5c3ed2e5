#include "stats/disk_growth.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <random>

#include "tests/fakes/test_seed.h"

namespace walrus::stats {
namespace {

constexpr std::uint64_t kMinutesPerDay = 1'440;

double growth_after(std::uint64_t minutes, const std::function<std::uint64_t(std::uint64_t minute)>& used) {
  DiskGrowth growth;
  for (std::uint64_t minute = 0; minute <= minutes; ++minute) {
    growth.note(io::TimePoint() + std::chrono::minutes(minute), used(minute));
  }
  return static_cast<double>(growth.bytes_per_day());
}

TEST(DiskGrowth, IsKnownAfterHalfAnHour) {
  const auto steady = [](std::uint64_t minute) { return 1'000 * minute; };
  EXPECT_EQ(growth_after(29, steady), 0);
  EXPECT_NEAR(growth_after(30, steady), 1'000 * kMinutesPerDay, 1);
}

TEST(DiskGrowth, IsNotChangedByOneJump) {
  std::mt19937_64 random(test_seed());
  for (int trial = 0; trial < 100; ++trial) {
    const std::uint64_t minutes = 30 + random() % (3 * kMinutesPerDay);
    const std::uint64_t jump_at = random() % minutes;
    const std::uint64_t rate = random() % 3 * 500;
    const auto used = [&](std::uint64_t minute) { return rate * minute + (minute < jump_at ? 0 : 1'000'000'000); };
    ASSERT_NEAR(growth_after(minutes, used), static_cast<double>(rate * kMinutesPerDay), 1)
        << minutes << " " << jump_at;
  }
}

TEST(DiskGrowth, IsZeroWhileRetentionKeepsUp) {
  for (const std::uint64_t period : {7U, 60U, 480U}) {
    EXPECT_EQ(growth_after(2 * kMinutesPerDay, [&](std::uint64_t minute) { return minute % period * 1'000; }), 0)
        << period;
  }
}

}  // namespace
}  // namespace walrus::stats
