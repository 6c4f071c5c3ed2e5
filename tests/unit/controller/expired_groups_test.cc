#include "controller/deletion/expired_groups.h"

#include <gtest/gtest.h>

#include "metadata/state/consumer_groups/consumer_groups.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::controller {
namespace {

class ExpiredGroups : public testing::Test {
 protected:
  ExpiredGroups() {
    cluster_.add_node(NodeId(1));
    metadata::Command open;
    open.mutable_open_consumer_group()->set_group("billing");
    open.mutable_open_consumer_group()->set_node_id(1);
    cluster_.apply(open);
  }
  void commit(std::uint32_t members) {
    const auto group = metadata::find_consumer_group(*cluster_.view(), "billing");
    metadata::Command command;
    metadata::CommitOffsets::Change& change = *command.mutable_commit_offsets()->add_changes();
    change.set_group("billing");
    change.set_epoch(group->epoch.value());
    change.set_revision(group->revision + 1);
    change.set_generation(group->generation + 1);
    change.set_members(members);
    ASSERT_TRUE(cluster_.apply(command).status);
  }
  void pass(std::chrono::hours time) {
    for (const io::TimePoint until = now_ + time; now_ < until; now_ += PassedTime::kLongestStep) {
      time_.observe(cluster_.view()->version(), now_, 1);
    }
  }
  std::vector<metadata::Command> plan() { return plan_expired_groups(*cluster_.view(), time_, 10); }

  testing_fakes::FakeMetadata cluster_;
  PassedTime time_;
  io::TimePoint now_{};
};

TEST_F(ExpiredGroups, AreThoseUnusedForAWeek) {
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

}  // namespace
}  // namespace walrus::controller
