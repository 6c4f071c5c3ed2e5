#include "stats/worst_groups.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

namespace walrus::stats {
namespace {

TEST(WorstGroups, KeepsTheLongestLagsAndAQueueWithDeadLettersThatHasNone) {
  constexpr std::size_t kGroups = 5 * kMaxReportedGroups;
  WorstGroups worst;
  for (std::size_t i = 0; i < kGroups; ++i) {
    GroupFigures group;
    group.set_name(std::to_string(i));
    group.set_kind(i % 2 == 0 ? GroupFigures::QUEUE : GroupFigures::KAFKA);
    group.set_partitions(1);
    group.set_lag_records(i * 7 % kGroups);  // each lag once
    group.set_dead(i == 0 ? 1 : 0);
    worst.add(group);
  }
  const std::vector<GroupFigures> kept = worst.take();
  ASSERT_EQ(kept.size(), kMaxReportedGroups + kMaxQueueSeries);
  for (std::size_t rank = 0; rank < kMaxReportedGroups; ++rank) ASSERT_EQ(kept[rank].lag_records(), kGroups - 1 - rank);
  EXPECT_EQ(std::ranges::min(kept, fails_more).name(), "0");
  EXPECT_EQ(std::pair(worst.with_partitions(), worst.queues()), std::pair(kGroups, kGroups / 2));
}

}  // namespace
}  // namespace walrus::stats
