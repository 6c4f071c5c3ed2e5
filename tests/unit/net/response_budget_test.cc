#include "net/client/response_budget.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

namespace walrus::net {
namespace {

constexpr std::size_t kLimit = 1000;
constexpr std::size_t kAtOnce = 100;

class ResponseBudgetTest : public testing::Test {
 protected:
  void wait(std::size_t bytes, int name, bool wanted = true) {
    budget_.wait(bytes, [this, name, wanted] {
      granted_.push_back(name);
      return wanted;
    });
  }

  ResponseBudget budget_{kLimit, 4 * kLimit, kAtOnce};
  std::vector<int> granted_;
};

TEST_F(ResponseBudgetTest, LetsFewRepliesBeMadeAtATimeInTheOrderOfTheirRequests) {
  EXPECT_TRUE(budget_.try_reserve(60, false));
  EXPECT_FALSE(budget_.try_reserve(60, false));
  wait(60, 1);
  wait(20, 2);
  EXPECT_FALSE(budget_.try_reserve(10, false)) << "others came first";
  EXPECT_TRUE(granted_.empty());
  budget_.release(60, budget_.round());
  EXPECT_EQ(granted_, (std::vector{1, 2}));
  EXPECT_EQ(budget_.reserved(), 80u);
}

TEST(SmallResponseBudget, TakesFewClientsThatHaveCaughtUpAtOnceEvenWhenIdle) {
  const auto taken_by = [](std::size_t total) {
    ResponseBudget budget(total * 2 / 3, total, kMaxInProgressBytes);
    std::size_t clients = 0;
    while (budget.try_reserve(budget.min_reservation(), false)) ++clients;
    return clients;
  };
  EXPECT_LE(taken_by(12 * limits::kMiB) * limits::kMaxBatchBytes, 12 * limits::kMiB);
  EXPECT_EQ(taken_by(kLargestMemory.responses), kMaxInProgressBytes / limits::kFairClientBytes);
}

TEST_F(ResponseBudgetTest, PassesOverThoseWhoHaveGivenUp) {
  EXPECT_TRUE(budget_.try_reserve(100, false));
  wait(100, 1, false);
  wait(100, 2);
  budget_.release(100, budget_.round());
  EXPECT_EQ(granted_, (std::vector{1, 2}));
  EXPECT_EQ(budget_.reserved(), 100u);
}

TEST_F(ResponseBudgetTest, RepliesThatNobodyTakesKeepNewOnesFromBeingMade) {
  budget_.change_unsent(0, 950);
  EXPECT_FALSE(budget_.try_reserve(60, false));
  EXPECT_FALSE(budget_.exhausted()) << "there is room for a smaller one";
  wait(60, 1);
  EXPECT_TRUE(budget_.exhausted());
  budget_.change_unsent(950, 945);
  EXPECT_TRUE(granted_.empty());
  budget_.change_unsent(945, 940);
  EXPECT_EQ(granted_, std::vector{1});
  EXPECT_FALSE(budget_.exhausted());
}

TEST_F(ResponseBudgetTest, WhoIsKnownToReadGoesOnWhileOthersFillTheRoom) {
  budget_.change_unsent(0, kLimit);
  wait(60, 1);
  EXPECT_FALSE(budget_.try_reserve(60, false));
  EXPECT_TRUE(budget_.try_reserve(60, true));
  EXPECT_FALSE(budget_.try_reserve(60, true)) << "few at a time, they too";
  budget_.release(60, budget_.round());
  EXPECT_TRUE(granted_.empty());
  budget_.change_unsent(kLimit, kLimit + budget_.reader_reserve());
  EXPECT_FALSE(budget_.try_reserve(60, true)) << "the reserve has a bound, too";
}

TEST_F(ResponseBudgetTest, RepliesThatWaitForAnotherNodeKeepNobodyFromTheirsForLong) {
  EXPECT_TRUE(budget_.try_reserve(100, false));
  const std::uint64_t first = budget_.round();
  for (int i = 0; i < 12; ++i) wait(100, i);
  budget_.check_progress();
  EXPECT_EQ(granted_.size(), 2U);
  budget_.check_progress();
  budget_.check_progress();
  EXPECT_EQ(granted_.size(), 12U);
  budget_.check_progress();
  EXPECT_TRUE(budget_.try_reserve(100, false)) << "nobody waits for those that are held up";
  EXPECT_FALSE(budget_.try_reserve(100, false)) << "few at a time all the same";
  budget_.release(100, first);
  EXPECT_FALSE(budget_.try_reserve(100, false)) << "what comes to an end late makes no room for more at once";
  EXPECT_EQ(budget_.reserved(), 1300U);
}

TEST_F(ResponseBudgetTest, AllThatIsBeingMadeHasABoundWhateverItWaitsFor) {
  for (int i = 0; i < 100; ++i) wait(100, i);
  for (int i = 0; i < 20; ++i) budget_.check_progress();
  EXPECT_EQ(budget_.reserved(), 4 * kLimit);
  EXPECT_FALSE(budget_.exhausted()) << "nobody has replies to take";
}

TEST_F(ResponseBudgetTest, AReplyLargerThanAllTheRoomIsMadeAlone) {
  EXPECT_TRUE(budget_.try_reserve(5000, false));
  EXPECT_FALSE(budget_.try_reserve(1, false));
  budget_.release(5000, budget_.round());
  EXPECT_TRUE(budget_.try_reserve(1, false));
}

TEST(ByteBudgetTest, IsGrantedInTheOrderOfAsking) {
  ByteBudget budget(10);
  std::vector<int> granted;
  const auto wants = [&](int who, bool still = true) {
    return [&granted, who, still] {
      granted.push_back(who);
      return still;
    };
  };
  EXPECT_TRUE(budget.try_reserve(8));
  EXPECT_FALSE(budget.try_reserve(5));
  budget.wait(5, wants(2, false));
  EXPECT_FALSE(budget.try_reserve(1)) << "would fit, but is not first in line";
  budget.wait(1, wants(3));
  EXPECT_FALSE(budget.try_reserve(20));
  budget.wait(20, wants(4));
  budget.release(8);
  EXPECT_EQ(granted, (std::vector<int>{2, 3}));
  EXPECT_EQ(budget.reserved(), 1u);
  budget.release(1);
  EXPECT_EQ(granted.back(), 4) << "larger than the limit: alone in it";
  EXPECT_EQ(budget.reserved(), 20u);
}

}  // namespace
}  // namespace walrus::net
