#include "base/adaptive_choice.h"

#include <gtest/gtest.h>

namespace walrus {
namespace {

/// How many of `chances` calls of should_try() return true, if each try has the outcome `pays`.
int tries(AdaptiveChoice& choice, int chances, bool pays) {
  int tried = 0;
  for (int i = 0; i < chances; ++i) {
    if (!choice.should_try()) continue;
    ++tried;
    pays ? choice.paid_off() : choice.did_not_pay();
  }
  return tried;
}

TEST(AdaptiveChoice, WhatPaysOffIsAlwaysDoneAgain) {
  AdaptiveChoice choice;
  EXPECT_EQ(tries(choice, 1000, true), 1000);
}

TEST(AdaptiveChoice, WhatNeverPaysOffIsTriedRarerAndRarer) {
  AdaptiveChoice choice;
  const int first = tries(choice, 10'000, false);
  const int later = tries(choice, 10'000, false);
  EXPECT_LT(first, 20);
  EXPECT_GE(later, 1);  // it may pay off by now
  EXPECT_LE(later, 3);
}

TEST(AdaptiveChoice, IsTakenUpAgainSoonWhenItPaysOffAgain) {
  AdaptiveChoice choice;
  tries(choice, 10'000, false);
  EXPECT_GT(tries(choice, 20'000, true), 15'000);
}

TEST(AdaptiveChoice, AnExceptionNowAndThenIsForgiven) {
  AdaptiveChoice choice;
  int tried = 0;
  for (int i = 1; i <= 1000; ++i) {
    if (!choice.should_try()) continue;
    ++tried;
    i % 20 == 0 ? choice.did_not_pay() : choice.paid_off();
  }
  EXPECT_EQ(tried, 1000);
}

}  // namespace
}  // namespace walrus
