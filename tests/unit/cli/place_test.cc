#include "cli/place.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>

namespace walrus::cli {
namespace {

std::string place(std::string_view text) {
  const auto parsed = parse_position(text);
  return parsed ? *parsed : "refused";
}

TEST(Place, AnOffsetAndTheNamedPlacesStayWhatTheyAre) {
  EXPECT_EQ(place("0"), "0");
  EXPECT_EQ(place("1797760621"), "1797760621");
  EXPECT_EQ(place("earliest"), "earliest");
  EXPECT_EQ(place("Latest"), "latest");
}

TEST(Place, ANumberBehindTheAtIsATimeInTheUnitThatItsSizeTells) {
  EXPECT_EQ(place("@1797760621"), "@1797760621000");           // date +%s
  EXPECT_EQ(place("@1797760621.25"), "@1797760621250");        // date +%s.%N
  EXPECT_EQ(place("@1797760621123"), "@1797760621123");        // date +%s%3N
  EXPECT_EQ(place("@1797760621123456"), "@1797760621123");     // date +%s%6N
  EXPECT_EQ(place("@1797760621123456789"), "@1797760621123");  // date +%s%N
  EXPECT_EQ(place("@0"), "@0");
}

TEST(Place, ADateIsInUtcUnlessItSaysOtherwise) {
  EXPECT_EQ(place("@2026-12-20"), "@1797724800000");
  EXPECT_EQ(place("2026-12-20"), "@1797724800000");
  EXPECT_EQ(place("@2026-12-20T10:00"), "@1797760800000");
  EXPECT_EQ(place("@2026-12-20T10:00:00Z"), "@1797760800000");
  EXPECT_EQ(place("@2026-12-20 10:00:00.5"), "@1797760800500");
  EXPECT_EQ(place("@2026-12-20T10:00:00+01:00"), "@1797757200000");
  EXPECT_EQ(place("@2026-12-20t10:00:00-0530"), "@1797780600000");
  EXPECT_EQ(place("@2024-02-29T23:59:59,999+00"), "@1709251199999");
}

TEST(Place, ATimeOfDayIsTheLastThatHasPassed) {
  constexpr std::uint64_t kTen = 1797760800000;  // 2026-12-20T10:00:00Z
  constexpr std::uint64_t kHour = 3'600'000;
  EXPECT_EQ(latest_time_of_day("10:00", kTen), kTen);
  EXPECT_EQ(latest_time_of_day("21:00", kTen), kTen - 13 * kHour);
  EXPECT_EQ(latest_time_of_day("@9:00", kTen), kTen - kHour);
  EXPECT_EQ(latest_time_of_day("00:00:01+01:00", kTen), kTen - 11 * kHour + 1'000);
  for (const char* text : {"9:00", "24:00", "10:60", "10", ""}) EXPECT_FALSE(latest_time_of_day(text, kTen)) << text;
}

TEST(Place, WhatCouldBeSomethingElseIsRefusedWithWhatToWrite) {
  for (const char* text : {"",
                           "@",
                           "-1",
                           "x",
                           "yesterday",
                           "@20/12/2026",
                           "@20261220",
                           "@202612201000",
                           "@20261220100000",
                           "@2026-02-30",
                           "@2026-12-20T25:00",
                           "@2026-12-20T10:60",
                           "@2026-12-20T10:00:00+1",
                           "@2026-12-20T10:00:00 CET",
                           "@2026-12-20T",
                           "@2026-12-20x",
                           "@-5",
                           "@1.5.5",
                           "@1969-12-31",
                           "@99999999999999999999999",
                           "@1797760621 "}) {
    const auto parsed = parse_position(text);
    ASSERT_FALSE(parsed) << text << " as " << *parsed;
    EXPECT_THAT(parsed.error().text, ::testing::HasSubstr("@2026-12-20T10:00:00+01:00")) << text;
  }
}

TEST(Place, ATimeOfDayIsNeverTakenForAnOffsetInAPartition) {
  for (const char* time : {"02:30", "21:00", "9:05", "0:00", "21:30:15", "@21:30"}) {
    EXPECT_TRUE(parse_position_or_list(time).value_or("").starts_with('@')) << time;
  }
  for (const char* list : {"0:30", "0:5", "2:5", "2:300", "21:75", "24:30", "2:30,3:40"}) {
    EXPECT_EQ(parse_position_or_list(list).value_or(""), list);
  }
  for (const char* both : {"2:30", "21:30"}) EXPECT_FALSE(parse_position_or_list(both)) << both;
}

}  // namespace
}  // namespace walrus::cli
