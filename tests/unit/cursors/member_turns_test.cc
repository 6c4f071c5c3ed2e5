#include "cursors/member_turns.h"

#include <gtest/gtest.h>

namespace walrus::cursors {
namespace {

TEST(MemberTurns, BelongToOneSessionOfAMemberUntilTheyEndOrLapse) {
  const metadata::LeaseHolder first{.member = 1, .session = 1};
  const metadata::LeaseHolder second{.member = 1, .session = 2};
  const io::TimePoint start;
  MemberTurns turns;
  EXPECT_TRUE(turns.take(first, start));
  EXPECT_TRUE(turns.take({.member = 2, .session = 2}, start));
  turns.end(second);
  EXPECT_FALSE(turns.take(second, start));
  EXPECT_TRUE(turns.take(first, start + kTurnTime / 2));
  EXPECT_FALSE(turns.take(second, start + kTurnTime));
  EXPECT_TRUE(turns.take(second, start + 2 * kTurnTime));
  turns.end(second);
  EXPECT_TRUE(turns.take(first, start + 2 * kTurnTime));
}

}  // namespace
}  // namespace walrus::cursors
