#include "embedded/segment_removal.h"

#include <gtest/gtest.h>

#include <array>
#include <string>

namespace walrus::embedded {

namespace {

using catalog::Retention;
using Between = TrimPlan::Between;

TEST(StartAfterRetention, KeepsAtLeastWhatEachLimitSays) {
  constexpr std::array kSegments{SegmentUsage{.base = Offset(0), .bytes = 100, .age_ms = 30},
                                 SegmentUsage{.base = Offset(10), .bytes = 100, .age_ms = 20},
                                 SegmentUsage{.base = Offset(20), .bytes = 100, .age_ms = 10},
                                 SegmentUsage{.base = Offset(30), .bytes = 50, .age_ms = 0}};
  struct Case {
    std::string name;
    Retention retention;
    std::uint64_t start;
  };
  const Case cases[] = {
      {"no limit", {}, 0},
      {"nothing is old enough", {.time_ms = 31}, 0},
      {"the first is exactly old enough", {.time_ms = 30}, 10},
      {"three are old enough", {.time_ms = 10}, 30},
      {"the last one stays, however old", {.time_ms = 1}, 30},
      {"all bytes are wanted", {.bytes = 350}, 0},
      {"one segment more than the bytes wanted", {.bytes = 250}, 10},
      {"one byte more is wanted", {.bytes = 251}, 0},
      {"hardly any byte is wanted", {.bytes = 1}, 30},
      {"exactly the records of three segments", {.records = 25}, 10},
      {"one record more is wanted", {.records = 26}, 0},
      {"hardly any record is wanted", {.records = 1}, 30},
      {"the limit that removes more decides", {.time_ms = 30, .bytes = 150, .records = 35}, 20},
  };
  for (const Case& given : cases) {
    EXPECT_EQ(start_after_retention(kSegments, Offset(35), given.retention), Offset(given.start)) << given.name;
  }
}

TEST(StartAfterRetention, CountsNoBytesThatMayStillBeLost) {
  constexpr std::array kSegments{SegmentUsage{.base = Offset(0), .bytes = 100},
                                 SegmentUsage{.base = Offset(10), .bytes = 0}};
  EXPECT_EQ(start_after_retention(kSegments, Offset(20), {.bytes = 50}), Offset(0));
}

TEST(PlanTrim, NeverBeginsAfterARecordThatCanStillBeLost) {
  // The topic has 5 to 40, its open segment 30 to 40.
  const TrimFacts all_logged{.start = Offset(5),
                             .visible_end = Offset(40),
                             .open_base = Offset(30),
                             .open_end = Offset(40),
                             .logged_end = Offset(40)};
  TrimFacts appending = all_logged;
  appending.appending = true;
  TrimFacts partly_logged = all_logged;
  partly_logged.logged_end = Offset(35);
  TrimFacts partly_visible = all_logged;
  partly_visible.visible_end = partly_visible.logged_end = Offset(35);
  TrimFacts empty_segment = all_logged;
  empty_segment.open_base = Offset(40);
  struct Case {
    std::string name;
    TrimFacts topic;
    std::uint64_t before;
    TrimPlan plan;
  };
  const Case cases[] = {
      {"before the start", all_logged, 3, {Offset(5), Between::kNothing, Offset(5)}},
      {"into a sealed segment", all_logged, 20, {Offset(20), Between::kNothing, Offset(20)}},
      {"into the open segment", all_logged, 35, {Offset(35), Between::kNothing, Offset(35)}},
      {"everything", all_logged, 40, {Offset(5), Between::kRoll, Offset(40)}},
      {"past the end", all_logged, 99, {Offset(5), Between::kRoll, Offset(40)}},
      {"everything, and more is coming", appending, 40, {Offset(40), Between::kNothing, Offset(40)}},
      {"everything, the open segment is empty", empty_segment, 40, {Offset(40), Between::kNothing, Offset(40)}},
      {"what the log has", partly_logged, 35, {Offset(35), Between::kNothing, Offset(35)}},
      {"more than the log has", partly_logged, 38, {Offset(35), Between::kSync, Offset(38)}},
      {"everything, some of it not in the log", partly_logged, 40, {Offset(35), Between::kRoll, Offset(40)}},
      {"everything that can be read", partly_visible, 40, {Offset(35), Between::kNothing, Offset(35)}},
  };
  for (const Case& given : cases) EXPECT_EQ(plan_trim(given.topic, Offset(given.before)), given.plan) << given.name;
}

}  // namespace
}  // namespace walrus::embedded
