#include "broker/view_change.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <ranges>

#include "tests/fakes/fake_metadata.h"

namespace walrus::broker {
namespace {

class ViewChangeTest : public testing::Test {
 protected:
  ViewChangeTest() {
    cluster_.add_node(NodeId(1));
    create("logs");
    topic_ = cluster_.view()->find_partition("logs");
  }
  void create(const std::string& name) {
    metadata::Command command;
    command.mutable_create_topic()->set_name(name);
    apply(command);
  }
  void apply(const metadata::Command& command) {
    before_ = cluster_.view();
    ASSERT_TRUE(cluster_.apply(command).status);
    now_ = cluster_.view();
  }
  /// The number of stripes whose topics have to look at the new view.
  std::size_t concerned() const {
    const ViewChange change(*before_, *now_);
    return static_cast<std::size_t>(std::ranges::count_if(std::views::iota(std::size_t{0}, metadata::View::kStripes),
                                                          [&](std::size_t i) { return change.concerns(i); }));
  }

  testing_fakes::FakeMetadata cluster_;
  metadata::PartitionPtr topic_;
  metadata::ViewPtr before_;
  metadata::ViewPtr now_;
};

TEST_F(ViewChangeTest, APositionOfAGroupConcernsNoTopic) {
  metadata::Command command;
  metadata::CommitCursors::Position& position = *command.mutable_commit_cursors()->add_positions();
  position.set_topic_id(topic_->id.value());
  position.set_epoch(topic_->last().epoch.value());
  position.set_group("readers");
  position.set_offset(7);
  position.set_revision(1);
  apply(command);
  ASSERT_EQ(now_->groups(*topic_)->get("readers").offset, Offset(7));
  EXPECT_FALSE(ViewChange(*before_, *now_).partitions_or_nodes());
  EXPECT_EQ(concerned(), 0u);
}

TEST_F(ViewChangeTest, ATopicConcernsItsBucketAlone) {
  create("other");
  const ViewChange change(*before_, *now_);
  EXPECT_TRUE(change.partitions());
  EXPECT_TRUE(change.concerns(metadata::View::stripe_of("other")));
  EXPECT_EQ(concerned(), 1u);
}

TEST_F(ViewChangeTest, ANodeConcernsAllTopics) {
  metadata::Command command;
  command.mutable_set_node_state()->set_node_id(1);
  command.mutable_set_node_state()->set_disk_id(metadata::uuid_bytes(Uuid(1, 1)));
  command.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(metadata::NodeState::kDown));
  apply(command);
  EXPECT_FALSE(ViewChange(*before_, *now_).partitions());
  EXPECT_EQ(concerned(), metadata::View::kStripes);
}

}  // namespace
}  // namespace walrus::broker
