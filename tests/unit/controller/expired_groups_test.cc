#include "controller/deletion/expired_groups.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <string>

#include "controller/deletion/expired_transactions.h"
#include "controller/deletion/inactive_groups.h"
#include "metadata/state/budget.h"
#include "tests/fakes/group_commands.h"

namespace walrus::controller {
namespace {

using metadata::GroupType;
using std::chrono::days;

class ExpiredGroups : public testing::Test {
 protected:
  explicit ExpiredGroups(std::uint32_t level = metadata::kKnownLevel) : cluster_(level) {
    EXPECT_TRUE(cluster_.create_topic("logs", 2) && cluster_.commit("billing", "logs"));
  }
  void commit(std::uint32_t members) { ASSERT_TRUE(cluster_.set_members("billing", GroupType::kClassic, members)); }
  void pass(io::Duration time) {
    for (const io::TimePoint until = now_ + time; now_ < until; now_ += PassedTime::kLongestStep) {
      time_.observe(cluster_.view()->version(), now_, 1);
    }
  }
  std::vector<metadata::Command> plan() {
    std::vector<metadata::Command> commands;
    for (std::size_t i = 0; i < metadata::View::kStripes; ++i) {
      std::ranges::move(plan_expired_groups(*cluster_.view(), i, time_, retention_), std::back_inserter(commands));
    }
    InactiveGroups inactive(time_, retention_);
    for (std::size_t i = 0; i < metadata::View::kStripes; ++i) inactive.add_stripe(*cluster_.view(), i);
    std::ranges::move(inactive.plan(*cluster_.view()), std::back_inserter(commands));
    return commands;
  }
  void expire_after(io::Duration time) {
    pass(time);
    for (const metadata::Command& command : plan()) EXPECT_TRUE(cluster_.apply(command).status);
  }
  bool exists(const std::string& group) { return metadata::find_consumer_group(*cluster_.view(), group) != nullptr; }
  void make_share_group() {
    ASSERT_TRUE(cluster_.set_members("mail", GroupType::kShare, 0) && cluster_.configure("mail", {{"a", "b"}}));
    ASSERT_TRUE(cluster_.write_queue("mail", "logs", true) && cluster_.write_queue("mail", "logs#1", true));
  }
  std::uint64_t entries(metadata::Table table) { return metadata::usage_of(*cluster_.view())[table].entries; }

  testing_fakes::ClusterWithGroups cluster_;
  metadata::RetentionTimes retention_{.offsets = days(7), .share_groups = days(2)};
  PassedTime time_;
  io::TimePoint now_{};
};

TEST_F(ExpiredGroups, AreThoseUnusedForTheirRetention) {
  pass(std::chrono::hours(24 * 7 - 1));
  EXPECT_TRUE(plan().empty());
  pass(std::chrono::hours(24));
  const std::vector<metadata::Command> commands = plan();
  ASSERT_EQ(commands.size(), 1U);
  EXPECT_TRUE(cluster_.apply(commands[0]).status);
  EXPECT_EQ(metadata::find_consumer_group(*cluster_.view(), "billing"), nullptr);
}

TEST_F(ExpiredGroups, HaveNoMembers) {
  commit(1);
  pass(std::chrono::hours(24 * 9));
  EXPECT_TRUE(plan().empty());
}

TEST_F(ExpiredGroups, StayWhenTheyAreUsedMeanwhile) {
  pass(std::chrono::hours(24 * 9));
  const std::vector<metadata::Command> commands = plan();
  ASSERT_EQ(commands.size(), 1U);
  commit(0);
  cluster_.apply(commands[0]);
  EXPECT_NE(metadata::find_consumer_group(*cluster_.view(), "billing"), nullptr);
}

TEST_F(ExpiredGroups, WithoutOffsetsGoAfterMinutes) {
  ASSERT_TRUE(cluster_.set_members("probe", GroupType::kConsumer, 0));
  expire_after(std::chrono::minutes(9));
  EXPECT_TRUE(exists("probe"));
  expire_after(std::chrono::minutes(3));
  EXPECT_FALSE(exists("probe"));
  EXPECT_TRUE(exists("billing"));
}

TEST_F(ExpiredGroups, AShareGroupGoesWithItsQueuesAndLaterItsConfigs) {
  make_share_group();
  ASSERT_TRUE(cluster_.write_queue("text", "logs", false));
  expire_after(std::chrono::hours(47));
  EXPECT_EQ(entries(metadata::Table::kCursors), 3U);
  expire_after(std::chrono::hours(5));
  EXPECT_FALSE(exists("mail"));
  EXPECT_EQ(entries(metadata::Table::kCursors), 1U) << "the queue of the text protocol stays";
  expire_after(std::chrono::hours(47));
  EXPECT_EQ(entries(metadata::Table::kGroupConfigs), 1U);
  expire_after(std::chrono::hours(5));
  EXPECT_EQ(entries(metadata::Table::kGroupConfigs), 0U);
}

TEST_F(ExpiredGroups, AShareGroupStaysWhileAnyWorkerUsesAQueueOfIt) {
  make_share_group();
  pass(days(3));
  const std::vector<metadata::Command> commands = plan();
  ASSERT_EQ(commands.size(), 1U);
  ASSERT_TRUE(cluster_.write_queue("mail", "logs#1", true));
  cluster_.apply(commands[0]);
  expire_after(days(1));
  EXPECT_EQ(entries(metadata::Table::kCursors), 2U);
}

TEST_F(ExpiredGroups, AShareGroupStaysWithMembersOrWithoutARetention) {
  make_share_group();
  ASSERT_TRUE(cluster_.set_members("mail", GroupType::kShare, 1));
  expire_after(days(3));
  ASSERT_TRUE(cluster_.set_members("mail", GroupType::kShare, 0));
  retention_.share_groups = {};
  expire_after(days(3));
  EXPECT_EQ(entries(metadata::Table::kCursors), 2U);
}

class PausedGroups : public ExpiredGroups {
 protected:
  PausedGroups() {
    retention_ = {};
    cluster_.set_budget(limits::kMiB);
  }
  std::uint64_t percent() { return 100 * metadata::usage_of(*cluster_.view()).bytes() / limits::kMiB; }
  void add_groups(const std::string& prefix, std::uint64_t up_to_percent) {
    for (int i = 0; percent() < up_to_percent; ++i) ASSERT_TRUE(cluster_.commit(prefix + std::to_string(i), "logs"));
  }
};

TEST_F(PausedGroups, StayWhileTheMetadataHasSpace) {
  make_share_group();
  ASSERT_TRUE(cluster_.set_members("without-offsets", GroupType::kShare, 0));
  add_groups("old", 70);
  expire_after(days(40));
  EXPECT_TRUE(exists("billing") && exists("mail") && exists("old0"));
  EXPECT_FALSE(exists("without-offsets"));
}

TEST_F(PausedGroups, MakeRoomOnceTheyAreInactiveTheLongestUnusedFirst) {
  make_share_group();
  add_groups("old", 50);
  pass(days(1));
  add_groups("newer", 99);
  expire_after(days(5));
  EXPECT_EQ(percent(), 99U);
  ASSERT_TRUE(cluster_.commit("old1", "logs"));
  expire_after(days(4));
  EXPECT_EQ(percent(), InactiveGroups::kFilledPercent - 1);
  EXPECT_FALSE(exists("billing") || exists("old0") || exists("old2"));
  EXPECT_TRUE(exists("old1") && exists("newer0") && exists("mail"));
  add_groups("more", 80);
  expire_after(days(30));
  add_groups("last", 80);
  expire_after(days(0));
  EXPECT_FALSE(exists("mail"));
}

TEST_F(PausedGroups, AFewStayWhenOthersFillTheMetadata) {
  pass(days(8));
  add_groups("flood", 99);
  expire_after(days(1));
  EXPECT_TRUE(exists("billing"));
}

TEST_F(PausedGroups, WithARetentionTimeNeverMakeRoom) {
  retention_.offsets = metadata::RetentionTimes::kForever;
  add_groups("old", 99);
  expire_after(days(9));
  EXPECT_EQ(percent(), 99U);
}

class ExpiredGroupsAfterAnUpgrade : public ExpiredGroups {
 protected:
  ExpiredGroupsAfterAnUpgrade() : ExpiredGroups(level_of(metadata::Feature::kBudget) - 1) {}
};

TEST_F(ExpiredGroupsAfterAnUpgrade, ShareGroupsGetTheirWholeTimeFromThen) {
  make_share_group();
  expire_after(days(3));
  cluster_.raise_level();
  expire_after(days(1));
  EXPECT_TRUE(exists("mail"));
  expire_after(std::chrono::hours(28));
  EXPECT_FALSE(exists("mail"));
}

TEST_F(ExpiredGroups, TransactionalIdsGoWhenIdleAndTransactionsWhenTimedOut) {
  ASSERT_TRUE(cluster_.init("idle") && cluster_.init("open") && cluster_.commit("billing", "logs", "open"));
  const auto expire_ids = [&] {
    for (std::size_t i = 0; i < metadata::TransactionalIds::kStripes; ++i) {
      for (const auto& command : plan_expired_ids(*cluster_.view(), i, time_, days(1))) cluster_.apply(command);
    }
    return entries(metadata::Table::kTransactionalIds);
  };
  pass(std::chrono::seconds(50));
  EXPECT_TRUE(plan_timeouts(*cluster_.view(), time_).empty());
  EXPECT_EQ(expire_ids(), 2U);
  pass(days(2));
  EXPECT_EQ(expire_ids(), 1U);
  for (const metadata::Command& command : plan_timeouts(*cluster_.view(), time_)) cluster_.apply(command);
  EXPECT_TRUE(cluster_.view()->transactions().ids.find("open")->aborted_by_cluster);
  EXPECT_TRUE(cluster_.view()->transactions().unfinished.empty());
}

}  // namespace
}  // namespace walrus::controller
