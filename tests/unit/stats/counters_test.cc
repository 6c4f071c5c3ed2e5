#include "base/counters.h"

#include <gtest/gtest.h>

namespace walrus {
namespace {

TEST(TrafficCounter, EachRecordIsInTheSampleAfterIt) {
  Counters counters;
  TrafficCounter counter;
  counter.add(counters, FrontEnd::kText, Direction::kIn, "logs", 1, 10);
  counter.add(counters, FrontEnd::kKafka, Direction::kIn, "logs", 2, 20);
  const Counters first = counters.take();
  EXPECT_TRUE(counters.take().by_partition.empty());
  counter.add(counters, FrontEnd::kText, Direction::kIn, "logs", 4, 40);
  EXPECT_EQ(first.by_partition.at("logs").records[0], 3U);
  EXPECT_EQ(first.by_protocol[1].bytes[0], 20U);
  EXPECT_EQ(counters.take().by_partition.at("logs").records[0], 4U);
}

}  // namespace
}  // namespace walrus
