#include "consumer_groups/group_budget.h"

#include <gtest/gtest.h>

#include <list>
#include <random>

#include "tests/fakes/test_seed.h"

namespace walrus::consumer_groups {
namespace {

constexpr std::size_t kCapacity = std::size_t{256} << 20;
constexpr std::size_t kReserve = std::size_t{32} << 20;

constexpr std::size_t kMebibyte = std::size_t{1} << 20;

class GroupBudgetTest : public testing::Test {
 protected:
  bool take(const Sender& sender, std::size_t bytes) {
    if (!budget_.fits(sender, bytes)) return false;
    groups_.emplace_back(budget_).transfer_to(sender);
    groups_.back().resize(bytes);
    return true;
  }
  /// Takes ever smaller pieces, down to `smallest`, until none fits. Returns their sum.
  std::size_t fill(auto next_sender, std::size_t smallest) {
    std::size_t taken = 0;
    for (std::size_t size = 16 * kMebibyte; size >= smallest; size /= 2) {
      while (take(next_sender(), size)) taken += size;
    }
    return taken;
  }

  GroupBudget budget_;
  std::list<GroupBudget::Charge> groups_;
  std::uint64_t connections_ = 100;
};

TEST_F(GroupBudgetTest, OneConnectionLeavesSpaceForTheLargestGroupOfItsNeighbour) {
  EXPECT_EQ(fill([] { return Sender{"host", 1}; }, 1), (kCapacity + kReserve) / 3);
  EXPECT_TRUE(take({"host", 2}, 16 * kMebibyte));
}

TEST_F(GroupBudgetTest, OnlyOtherGroupsOfAConnectionAreItsOwnExcess) {
  ASSERT_TRUE(take({"host", 1}, 80 * kMebibyte));
  ASSERT_FALSE(budget_.fits({"host", 1}, 8 * kMebibyte));
  EXPECT_TRUE(budget_.is_own_excess({"host", 1}, 8 * kMebibyte, nullptr));
  EXPECT_FALSE(budget_.is_own_excess({"host", 1}, 8 * kMebibyte, &groups_.back()));
  EXPECT_FALSE(budget_.is_own_excess({"host", 2}, 40 * kMebibyte, nullptr));
}

TEST_F(GroupBudgetTest, ManyConnectionsLeaveHalfToOtherSources) {
  EXPECT_LE(fill([&] { return Sender{"host", ++connections_}; }, 1), (kCapacity + kReserve) / 2);
  EXPECT_TRUE(take({"other", 2}, 32 * kMebibyte));
}

TEST_F(GroupBudgetTest, LargeRequestsLeaveSpaceForSmallOnesOfTheSameSource) {
  fill([&] { return Sender{"host", ++connections_}; }, GroupBudget::kSmallGrowth * 2);
  for (std::uint64_t member = 0; member < 2'000; ++member) ASSERT_TRUE(take({"host", ++connections_}, 6'000)) << member;
}

TEST_F(GroupBudgetTest, TheTotalIsBoundedAndEverythingComesBack) {
  std::mt19937_64 random(test_seed());
  const auto anybody = [&] { return Sender{std::to_string(random() % 50), random() % 500}; };
  EXPECT_LE(fill(anybody, 1'024), kCapacity + kReserve);
  for (GroupBudget::Charge& group : groups_) {
    group.transfer_to(anybody());
    group.resize(random() % kMebibyte);
  }
  groups_.clear();
  EXPECT_TRUE(budget_.fits(anybody(), kCapacity / 3));
  EXPECT_FALSE(budget_.fits(anybody(), kCapacity / 3 + 1));
}

}  // namespace
}  // namespace walrus::consumer_groups
