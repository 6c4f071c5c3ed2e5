#include "kafka/share_deliveries.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <random>
#include <utility>

#include "tests/fakes/test_seed.h"

namespace walrus::kafka {
namespace {

TEST(ShareDeliveries, AgreeWithAListOfSingleRecords) {
  std::mt19937_64 random(test_seed());
  ShareDeliveries deliveries;
  std::map<std::pair<std::int32_t, std::uint64_t>, io::TimePoint> locks;
  io::TimePoint now;
  std::map<bool, int> seen;
  for (int step = 0; step < 20'000; ++step) {
    const auto index = static_cast<std::int32_t>(random() % 2);
    const std::uint64_t first = random() % 8;
    const ShareDeliveries::Range range{{Uuid(), index}, Offset(first), Offset(first + random() % 8)};
    const auto lock = std::chrono::milliseconds(1 + random() % 20);
    const auto kind = random() % 6;
    if (kind == 0) deliveries.add(range, now, lock, false);
    if (kind == 1) deliveries.renew(range, now + lock);
    if (kind > 1) deliveries.finish(range);
    for (std::uint64_t offset = first; offset <= range.last.value(); ++offset) {
      if (kind == 0 || (kind == 1 && locks.contains({index, offset}))) locks[{index, offset}] = now + lock;
      if (kind > 1) locks.erase({index, offset});
    }
    now += std::chrono::milliseconds(random() % 2);
    std::erase_if(locks, [now](const auto& record) { return record.second <= now; });
    ASSERT_EQ(deliveries.any(now), !locks.empty()) << "step " << step;
    ++seen[locks.empty()];
  }
  EXPECT_GT(std::min(seen[false], seen[true]), 100);
}

TEST(ShareDeliveries, HaveALastAttemptUntilItIsFinishedOrItsLockRunsOut) {
  const ShareDeliveries::Range record{{Uuid(), 0}, Offset(7), Offset(7)};
  const io::TimePoint start;
  const std::chrono::seconds lock(30);
  ShareDeliveries deliveries;
  deliveries.add(record, start, lock, true);
  EXPECT_TRUE(deliveries.has_last_attempt(start));
  EXPECT_FALSE(deliveries.has_last_attempt(start + lock));
  deliveries.renew(record, start + 2 * lock);
  EXPECT_TRUE(deliveries.has_last_attempt(start + lock));
  deliveries.finish(record);
  EXPECT_FALSE(deliveries.has_last_attempt(start));
}

}  // namespace
}  // namespace walrus::kafka
