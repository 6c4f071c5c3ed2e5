// How much of the budget the tables use, and which commands are refused at its limit.
#include "metadata/state/budget.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>

#include "metadata/state/feature_level.h"
#include "tests/fakes/group_commands.h"
#include "tests/fakes/test_seed.h"

namespace walrus::metadata {
namespace {

class Budget : public testing::Test {
 protected:
  Usage usage() { return usage_of(*cluster_.view()); }
  void fill_with_ids() {
    cluster_.set_budget(limits::kMiB);
    for (int i = 0; cluster_.init("job-" + std::to_string(i)); ++i) ASSERT_LT(i, 5'000);
    cluster_.set_budget(usage().bytes());
  }
  void change_at_random(std::mt19937_64& random);

  testing_fakes::ClusterWithGroups cluster_;
};

/// The costs decide what is refused, so all nodes must agree on them: changing them needs a new metadata level.
TEST_F(Budget, TheCostsOfItsLevelStayAsTheyAre) {
  testing_fakes::ClusterWithGroups older(level_of(Feature::kPartitionMemory) - 1);
  ASSERT_TRUE(older.create_topic("logs", 2));
  EXPECT_EQ(usage_of(*older.view())[Table::kPartitions].bytes, 1'684U);
  ASSERT_TRUE(older.roll("logs"));
  EXPECT_EQ(usage_of(*older.view())[Table::kSegments].bytes, 1'152U);

  ASSERT_TRUE(cluster_.create_topic("logs", 2) && cluster_.roll("logs") && cluster_.commit("billing", "logs#1"));
  ASSERT_TRUE(cluster_.write_queue("mail", "logs", true) && cluster_.configure("mail", {{"a", "b"}}));
  ASSERT_TRUE(cluster_.init("job") && cluster_.commit("billing", "logs", "job"));
  const Usage expected{{TableUse{2, 7'684}, {3, 2'052}, {2, 783}, {1, 574}, {1, 128}, {1, 342}, {1, 387}, {}, {}}};
  for (std::size_t i = 0; i < kTableNames.size(); ++i) {
    EXPECT_EQ(usage().tables[i].entries, expected.tables[i].entries) << kTableNames[i];
    EXPECT_EQ(usage().tables[i].bytes, expected.tables[i].bytes) << kTableNames[i];
  }
}

TEST_F(Budget, AtTheLimitNewcomersAreRefusedAndTheOthersGoOn) {
  ASSERT_TRUE(cluster_.create_topic("logs", 2) && cluster_.commit("billing", "logs") && cluster_.init("payments"));
  ASSERT_TRUE(cluster_.configure("billing", {{"a", "b"}}));
  fill_with_ids();
  for (const Status& refused : {cluster_.init("new"), cluster_.commit("new", "logs"), cluster_.create_topic("new", 1),
                                cluster_.commit("billing", "logs#1"), cluster_.configure("new", {{"a", "b"}})}) {
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::kMetadataFull);
    EXPECT_TRUE(refused.error().message().contains("--metadata-bytes")) << refused.error().message();
    EXPECT_TRUE(refused.error().message().contains("transactional_ids")) << refused.error().message();
  }
  EXPECT_TRUE(cluster_.commit("billing", "logs"));
  EXPECT_TRUE(cluster_.init("payments") && cluster_.commit("billing", "logs", "payments") &&
              cluster_.end("payments", true));
  EXPECT_TRUE(cluster_.roll("logs") && cluster_.configure("billing", {{"a", "longer"}}));
  EXPECT_TRUE(cluster_.view()->transactions().ids.find("job-0")) << "nothing is evicted";
  EXPECT_TRUE(segments_are_scarce(*cluster_.view(), *cluster_.view()->find_partition("logs")));

  cluster_.set_budget(2 * limits::kMiB);
  EXPECT_TRUE(cluster_.init("new") && cluster_.commit("new", "logs") && cluster_.create_topic("new", 1));
  EXPECT_FALSE(segments_are_scarce(*cluster_.view(), *cluster_.view()->find_partition("logs")));
}

TEST_F(Budget, ShareGroupsDoNotCountTowardsTheGroupsOfAPartition) {
  ASSERT_TRUE(cluster_.create_topic("jobs", 1));
  for (std::size_t i = 0; i < 3 * limits::kMaxGroups; ++i) {
    ASSERT_TRUE(cluster_.write_queue("run-" + std::to_string(i), "jobs", true));
  }
  EXPECT_TRUE(cluster_.write_queue("text", "jobs", false));
}

void Budget::change_at_random(std::mt19937_64& random) {
  const std::string topic = "t" + std::to_string(random() % 3);
  const std::string partition = partition_name(topic, static_cast<std::uint32_t>(random() % 3));
  const std::string group = "g" + std::to_string(random() % 4);
  const std::string id = "x" + std::to_string(random() % 3);
  const bool either = random() % 2 == 0;
  const std::uint64_t choice = random() % 24;
  if (choice < 3) return (void)cluster_.create_topic(topic, 3);
  if (choice < 4) return cluster_.delete_topic(topic);
  if (choice < 9) return (void)cluster_.commit(group, partition, {}, random() % 4 == 0);
  if (choice < 12) return (void)cluster_.commit(group, partition, id);
  if (choice < 13) return (void)cluster_.init(id);
  if (choice < 15) return (void)cluster_.end(id, either);
  if (choice < 16) return (void)cluster_.delete_group(group);
  if (choice < 20) return (void)cluster_.write_queue(group, partition, either, random() % 4 == 0);
  if (choice < 21) return (void)cluster_.configure(group, either ? GroupConfigs{{id, topic}} : GroupConfigs());
  if (choice < 22 && cluster_.view()->find_partition(partition)) return (void)cluster_.roll(partition);
  (void)cluster_.change_group(group, [&](CommitOffsets::Change& change) {
    const TopicPtr found = cluster_.view()->find_topic(topic);
    if (found)
      either ? change.add_subscribed_topics(found->id.value()) : change.add_forgotten_topics(found->id.value());
  });
}

/// A node that has started from a snapshot must refuse the same commands as one that has applied them all.
TEST_F(Budget, UsageAndIndexesAreTheSameAfterARestore) {
  const std::uint64_t seed = test_seed();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random(seed);
  for (int i = 0; i < 1'500; ++i) {
    change_at_random(random);
    ClusterState restored;
    ASSERT_TRUE(restored.restore(cluster_.state().snapshot()));
    ASSERT_EQ(cluster_.state().broken_invariant(), "");
    const ViewPtr view = cluster_.view();
    ASSERT_TRUE(usage_of(*restored.view()) == usage()) << "after " << i << " changes";
    ASSERT_TRUE(std::ranges::equal(view->transactions().unfinished, restored.view()->transactions().unfinished));
    for (std::size_t stripe = 0; stripe < View::kStripes; ++stripe) {
      const View::Stripe& other = restored.view()->stripe(stripe);
      ASSERT_TRUE(std::ranges::equal(view->stripe(stripe).groups_by_topic, other.groups_by_topic));
      ASSERT_TRUE(std::ranges::equal(view->stripe(stripe).share_queues, other.share_queues));
    }
  }
}

TEST_F(Budget, AVeryLongPartitionIsWrittenInSmallSteps) {
  ASSERT_TRUE(cluster_.create_topic("before", 1) && cluster_.create_topic("long", 1) &&
              cluster_.create_topic("after", 1));
  for (int i = 0; i < 7'000; ++i) {
    ASSERT_TRUE(cluster_.roll("long") && (i % 2 == 0 || cluster_.write_queue(std::to_string(i), "long", true)));
  }
  ClusterState state = cluster_.state();
  raft::SnapshotSteps next_step = state.begin_snapshot();
  std::string bytes;
  std::size_t largest_step = 0;
  for (bool last = false; !last;) {
    const std::size_t before = bytes.size();
    last = next_step(bytes);
    largest_step = std::max(largest_step, bytes.size() - before);
  }
  EXPECT_LT(largest_step, bytes.size() / 2);
  Snapshot parsed;
  ASSERT_TRUE(parsed.ParseFromString(bytes));
  ASSERT_EQ(parsed.topics_size(), 3);
  EXPECT_EQ(parsed.topics(1).segments_size(), 7'001);
  ClusterState restored;
  ASSERT_TRUE(restored.restore(parsed.SerializeAsString()));
  EXPECT_TRUE(restored.snapshot() == bytes);
  EXPECT_TRUE(usage_of(*restored.view()) == usage());
}

}  // namespace
}  // namespace walrus::metadata
