#include "mirror/partition_copy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>

#include "io/sim/sim_loop.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::mirror {
namespace {

using ::testing::HasSubstr;

/// A copy that has 100 records, all of the source's leader epoch 5.
class PartitionCopyTest : public testing::Test {
 protected:
  PartitionCopyTest() {
    cluster_.add_node(NodeId(1));
    metadata::Command command;
    command.mutable_create_topic()->set_name("logs");
    command.mutable_create_topic()->set_replicas(1);
    EXPECT_TRUE(cluster_.apply(command).status);
    stored_.set_end(100);
    stored_.set_caught_up(true);
    stored_.add_epochs()->set_epoch(5);
    source_.partitions.emplace_back().leader = 1;
  }

  PartitionCopy& start() {
    copy_.emplace(loop_, *cluster_.view()->find_partition("logs"), stored_);
    copy_->on_end(Offset(100));
    copy_->on_described(&source_);
    return *copy_;
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("node");
  testing_fakes::FakeMetadata cluster_;
  metadata::MirrorProgress stored_;
  SourceTopic source_;
  std::optional<PartitionCopy> copy_;
};

TEST_F(PartitionCopyTest, ContinuesIfTheSourceStillHasItsLastEpoch) {
  PartitionCopy& copy = start();
  ASSERT_TRUE(copy.unchecked_epoch());
  EXPECT_EQ(copy.unchecked_epoch()->epoch, 5);
  copy.on_epoch_end({.epoch = 5, .end = 100});
  EXPECT_FALSE(copy.unchecked_epoch());
  EXPECT_TRUE(copy.is_due());
}

TEST_F(PartitionCopyTest, StopsAtOnceIfThatEpochEndsEarlierAtTheSource) {
  PartitionCopy& copy = start();
  copy.on_epoch_end({.epoch = 5, .end = 99});
  EXPECT_TRUE(copy.progress().stopped() && copy.progress().diverged());
  EXPECT_FALSE(copy.is_due());
}

TEST_F(PartitionCopyTest, ChecksTheEpochAgainWithEachNewLeaderOfTheSource) {
  PartitionCopy& copy = start();
  copy.on_epoch_end({.epoch = 5, .end = 100});
  const std::uint64_t generation = copy.generation();
  source_.partitions[0].leader = 2;
  copy.on_described(&source_);
  EXPECT_TRUE(copy.unchecked_epoch());
  EXPECT_NE(copy.generation(), generation);
}

TEST_F(PartitionCopyTest, AMissingTopicStopsItOnlyIfThatLasts) {
  PartitionCopy& copy = start();
  copy.on_described(nullptr);
  world_.run_for(PartitionCopy::kDoubtTime);
  copy.on_fetched(Offset(0), Offset(100), loop_.wall_ms());
  copy.on_described(nullptr);
  EXPECT_FALSE(copy.progress().stopped());
  world_.run_for(PartitionCopy::kDoubtTime);
  copy.on_described(nullptr);
  EXPECT_TRUE(copy.progress().stopped());
  EXPECT_THAT(copy.progress().problem(), HasSubstr("no longer has the topic, or its ACLs hide it"));
}

TEST_F(PartitionCopyTest, ASourceThatIsAwayNeverStopsIt) {
  PartitionCopy& copy = start();
  copy.retry("connection refused");
  EXPECT_EQ(copy.progress().problem(), "") << "leaders change at the source all the time";
  world_.run_for(std::chrono::hours(1));
  copy.retry("connection refused");
  EXPECT_EQ(copy.progress().problem(), "connection refused");
  EXPECT_FALSE(copy.progress().stopped());
}

TEST_F(PartitionCopyTest, StopsIfTheSourceHasDeletedRecordsThatItLacks) {
  PartitionCopy& copy = start();
  EXPECT_TRUE(copy.on_out_of_range(Offset(150), Offset(200), false).empty());
  EXPECT_TRUE(copy.progress().stopped());
  EXPECT_THAT(copy.progress().problem(), HasSubstr("offsets 100 to 149"));
}

TEST_F(PartitionCopyTest, SkipsThemIfTheOperatorHasAllowedIt) {
  stored_.set_may_skip(true);
  PartitionCopy& copy = start();
  const auto gap = copy.on_out_of_range(Offset(150), Offset(200), false);
  ASSERT_FALSE(gap.empty());
  EXPECT_EQ(gap.front().base, Offset(100));
  EXPECT_EQ(gap.back().end, Offset(150));
  EXPECT_TRUE(gap.back().is_skipped);
  EXPECT_FALSE(copy.progress().stopped());
}

}  // namespace
}  // namespace walrus::mirror
