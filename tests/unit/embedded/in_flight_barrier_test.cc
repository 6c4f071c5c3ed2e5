#include "embedded/in_flight_barrier.h"

#include <gtest/gtest.h>

#include <string>

namespace walrus::embedded {
namespace {

struct Ended {
  InFlightBarrier ongoing;
  std::string seen;
  void note(char name) {
    ongoing.when_ended([this, name] { seen += name; });
  }
};

TEST(InFlightBarrier, WithNothingUnderWayNobodyWaits) {
  Ended it;
  it.note('a');
  EXPECT_EQ(it.seen, "a");
  it.ongoing.end(it.ongoing.begin());
  it.note('b');
  EXPECT_EQ(it.seen, "ab");
}

TEST(InFlightBarrier, WhatBeginsLaterKeepsNobodyWaiting) {
  Ended it;
  InFlightBarrier::Mark in_flight = it.ongoing.begin();
  it.note('a');
  for (int i = 0; i < 5; ++i) {  // there is always something in flight
    const InFlightBarrier::Mark next = it.ongoing.begin();
    it.ongoing.end(in_flight);
    in_flight = next;
    EXPECT_EQ(it.seen, "a") << i;
  }
}

TEST(InFlightBarrier, AllThatHadBegunIsWaitedForInWhateverOrderItEnds) {
  Ended it;
  const auto first = it.ongoing.begin();
  const auto second = it.ongoing.begin();
  it.note('a');
  it.note('b');
  const auto third = it.ongoing.begin();
  it.note('c');
  it.ongoing.end(third);
  it.ongoing.end(second);
  EXPECT_EQ(it.seen, "");
  it.ongoing.end(first);
  EXPECT_EQ(it.seen, "abc");
}

TEST(InFlightBarrier, ATaskMayBeginAndWaitAnew) {
  Ended it;
  const auto first = it.ongoing.begin();
  InFlightBarrier::Mark second = 0;
  it.ongoing.when_ended([&] {
    second = it.ongoing.begin();
    it.note('b');
    it.seen += 'a';
  });
  it.ongoing.end(first);
  EXPECT_EQ(it.seen, "a");
  it.ongoing.end(second);
  EXPECT_EQ(it.seen, "ab");
}

}  // namespace
}  // namespace walrus::embedded
