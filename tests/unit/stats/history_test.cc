#include "stats/history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <map>
#include <random>
#include <vector>

#include "tests/fakes/test_seed.h"

namespace walrus::stats {
namespace {

using ::testing::ElementsAre;
using ::testing::IsNan;
using Rows = std::vector<History::Row>;

TEST(History, HasZeroWhereASeriesWasLeftOutAndAGapWithoutATick) {
  History history(1, 2);
  history.record(0, Rows{{"a", {7}}});
  history.record(1, Rows{});
  history.record(3, Rows{{"a", {9}}});
  EXPECT_THAT(history.read("a", false, 3, 5), ElementsAre(IsNan(), 7, 0, IsNan(), 9));
  EXPECT_THAT(history.read("unknown", false, 3, 2), ElementsAre(IsNan(), 0));
}

TEST(History, ReplacesTheSeriesThatWasRecordedLongestAgo) {
  History history(1, 2);
  history.record(10, Rows{{"a", {1}}, {"b", {2}}, {"beyond", {3}}});
  EXPECT_FALSE(history.has("beyond"));
  history.record(11, Rows{{"b", {2}}});
  history.record(12, Rows{{"c", {4}}, {"a", {1}}});
  EXPECT_FALSE(history.has("b"));
  EXPECT_THAT(history.read("a", false, 12, 3), ElementsAre(1, 0, 1));
  EXPECT_THAT(history.read("c", false, 12, 3), ElementsAre(0, 0, 4));
}

TEST(History, AgreesWithAListOfAllTicksAcrossGapsAndDays) {
  std::mt19937_64 random(test_seed());
  History history(2, 1);
  std::map<std::int64_t, float> recorded;
  std::int64_t tick = 350'000'000;
  for (int step = 1; step <= 20'000; ++step) {
    tick += random() % 500 == 0 ? static_cast<std::int64_t>(1 + random() % 5'000) : 1;
    const float value = recorded[tick] = static_cast<float>(random() % 4);
    Rows rows;
    if (value != 0) rows = {{"a", {value, 2 * value}}};
    history.record(tick, rows);
    if (step % 1'000 != 0) continue;
    for (const bool day : {false, true}) {
      const auto [points, ticks] = day ? History::kDay : History::kQuarterHour;
      const std::vector<float> read = history.read("a", day, tick, points);
      for (std::size_t row = 0; row < points; ++row) {
        const std::int64_t first = (tick / ticks - static_cast<std::int64_t>(points - 1 - row)) * ticks;
        float sum = 0;
        float count = 0;
        for (auto at = recorded.lower_bound(first); at != recorded.lower_bound(first + ticks); ++at) {
          sum += at->second;
          ++count;
        }
        const float mean = count > 0 ? sum / count : NAN;
        ASSERT_THAT(read[2 * row], ::testing::NanSensitiveFloatEq(mean)) << "step " << step << ", row " << row;
        ASSERT_THAT(read[2 * row + 1], ::testing::NanSensitiveFloatEq(2 * mean));
      }
    }
  }
}

TEST(Quantile, IsInterpolatedWithinItsBucketAndEndsAtTheLastBound) {
  std::vector<float> buckets(DurationHistogram::kBuckets);
  EXPECT_THAT(quantile_seconds(buckets, 0.5), IsNan());
  buckets[1] = 4;  // 100 to 250 microseconds
  EXPECT_DOUBLE_EQ(quantile_seconds(buckets, 0.5), 175e-6);
  buckets.back() = 1;
  EXPECT_DOUBLE_EQ(quantile_seconds(buckets, 0.99), 10);
}

}  // namespace
}  // namespace walrus::stats
