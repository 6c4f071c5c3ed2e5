// The walk through the sealed segments of a view: when it goes round again, and when it rests.
#include "controller/repair/segment_walk.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/fakes/fake_metadata.h"

namespace walrus::controller {
namespace {

class SegmentWalkTest : public testing::Test {
 protected:
  SegmentWalkTest() { cluster_.add_node(NodeId(1)); }

  /// A topic with one sealed segment.
  void add(const std::string& name) {
    metadata::Command create;
    create.mutable_create_topic()->set_name(name);
    ASSERT_TRUE(cluster_.apply(create).status);
    const metadata::PartitionPtr topic = cluster_.view()->find_partition(name);
    metadata::Command roll;
    metadata::SealAndOpen& seal = *roll.mutable_seal_and_open();
    seal.set_topic_id(topic->id.value());
    seal.set_epoch(topic->last().epoch.value());
    seal.set_end(1);
    seal.add_holders(1);
    ASSERT_TRUE(cluster_.apply(roll).status);
  }
  /// Walks through one topic. The visitor never asks for another visit.
  void step() {
    walk_.step(*cluster_.view(), 1, [this](const metadata::PartitionPtr& topic, const metadata::SegmentInfo&) {
      visited_.push_back(topic->name);
      return false;
    });
  }

  testing_fakes::FakeMetadata cluster_;
  SegmentWalk walk_;
  std::vector<std::string> visited_;
};

TEST_F(SegmentWalkTest, OneThatIsWokenOnItsWayGoesRoundOnceMore) {
  add("a");
  add("b");
  step();
  ASSERT_EQ(visited_.size(), 1u);
  walk_.wake();
  for (int i = 0; i < 10; ++i) step();
  ASSERT_EQ(visited_.size(), 4u) << "and then it rests";
  EXPECT_EQ(visited_[2], visited_[0]);
}

TEST_F(SegmentWalkTest, SkipsNothingWhileItsUserIsBusy) {
  for (const char* name : {"a", "b", "c"}) add(name);
  const auto visit = [this](const metadata::PartitionPtr& topic, const metadata::SegmentInfo&) {
    visited_.push_back(topic->name);
    return true;
  };
  for (const std::size_t allowed : {0U, 1U, 1U, 3U}) {
    walk_.step(*cluster_.view(), 100, visit, [&] { return visited_.size() >= allowed; });
    EXPECT_EQ(visited_.size(), allowed);
  }
  std::ranges::sort(visited_);
  EXPECT_EQ(visited_, (std::vector<std::string>{"a", "b", "c"}));
}

TEST_F(SegmentWalkTest, VisitsOnlyThePartitionsThatItsUserIncludes) {
  for (const char* name : {"a", "b", "c"}) add(name);
  walk_ = SegmentWalk([](const metadata::PartitionInfo& partition) { return partition.name != "b"; });
  for (int i = 0; i < 10; ++i) step();
  std::ranges::sort(visited_);
  EXPECT_EQ(visited_, (std::vector<std::string>{"a", "c"}));
}

}  // namespace
}  // namespace walrus::controller
