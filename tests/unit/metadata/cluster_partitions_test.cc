// Topics with several partitions: their logs are created, changed and deleted together.
#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <iterator>
#include <map>
#include <set>

#include "base/limits.h"
#include "base/partition_id.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/partitions/segment_table.h"
#include "metadata/state/uuid_bytes.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::metadata {
namespace {

using testing::HasSubstr;

class ClusterPartitions : public testing::Test {
 protected:
  ClusterPartitions() {
    for (const std::uint64_t node : {1, 2, 3}) add_node(node);
  }
  Status apply(const Command& command) {
    Status status = state.apply(++index, command);
    EXPECT_EQ(state.broken_invariant(), "");
    return status;
  }
  /// Expects that the command is refused, and changes nothing but the version.
  Error refused(const Command& command) {
    Snapshot before, after;
    EXPECT_TRUE(before.ParseFromString(state.snapshot()));
    const Status status = apply(command);
    EXPECT_TRUE(after.ParseFromString(state.snapshot()));
    after.set_version(before.version());
    EXPECT_EQ(before.SerializeAsString(), after.SerializeAsString());
    EXPECT_FALSE(status) << command.ShortDebugString();
    return status ? Error{ErrorCode::kIo, {}} : status.error();
  }
  void add_node(std::uint64_t node) {
    Command command;
    command.mutable_upsert_node()->set_node_id(node);
    command.mutable_upsert_node()->set_disk_id(uuid_bytes(Uuid(node, node)));
    command.mutable_upsert_node()->set_raft_id(node);
    command.mutable_upsert_node()->set_level(kKnownLevel);
    ASSERT_TRUE(apply(command));
  }
  static Command partitions(const std::string& name, std::uint32_t count, PartitionId id = {}) {
    Command command;
    command.mutable_set_partitions()->set_name(name);
    command.mutable_set_partitions()->set_topic_id(id.value());
    command.mutable_set_partitions()->set_count(count);
    return command;
  }
  Command removal(const std::string& name) {
    Command command;
    command.mutable_delete_topic()->set_topic_id(topic(name)->id.value());
    return command;
  }
  void roll(const std::string& name) {
    const SegmentInfo last = topic(name)->last();
    Command command;
    SealAndOpen& seal = *command.mutable_seal_and_open();
    seal.set_topic_id(topic(name)->id.value());
    seal.set_segment_id(last.id.value());
    seal.set_epoch(last.epoch.value());
    seal.set_end(last.base.value() + 10);
    seal.add_holders(last.leader.value());
    ASSERT_TRUE(apply(command));
  }
  Status trim(const std::string& name, std::uint64_t before) {
    Command command;
    command.mutable_trim_topic()->set_topic_id(topic(name)->id.value());
    command.mutable_trim_topic()->set_before(before);
    command.mutable_trim_topic()->set_exact(true);
    return apply(command);
  }
  PartitionPtr topic(const std::string& name) { return state.view()->find_partition(name); }
  std::map<NodeId, int> leaders() {
    std::map<NodeId, int> count;
    for (std::size_t i = 0; i < View::kStripes; ++i) {
      for (const auto& [name, log] : state.view()->stripe(i).partitions) ++count[log->last().leader];
    }
    return count;
  }

  ClusterState state;
  Version index = 0;
};

TEST_F(ClusterPartitions, AreLogsOfTheirOwnSpreadOverTheNodes) {
  Command create = partitions("logs", 9);
  create.mutable_set_partitions()->mutable_settings()->set_retention_ms(1000);
  create.mutable_set_partitions()->set_replicas(2);
  ASSERT_TRUE(apply(create));
  EXPECT_EQ(leaders(), (std::map<NodeId, int>{{NodeId(1), 3}, {NodeId(2), 3}, {NodeId(3), 3}}));
  const PartitionPtr head = topic("logs");
  for (std::uint32_t partition = 0; partition < 9; ++partition) {
    const PartitionPtr log = state.view()->find_partition(*head->topic, partition);
    ASSERT_NE(log, nullptr);
    EXPECT_EQ(log->name, partition == 0 ? "logs" : fmt::format("logs#{}", partition));
    EXPECT_EQ(log->index, partition);
    EXPECT_EQ(log->topic->name, "logs");
    EXPECT_EQ(log->topic->options.retention_ms, 1000u);
    EXPECT_EQ(log->last().replicas.size(), 2u);
    EXPECT_EQ(created_at(log->id), index);
    EXPECT_EQ(state.view()->find_partition(log->id), log);
  }
  EXPECT_EQ(state.view()->find_partition(*head->topic, 9), nullptr);
  EXPECT_EQ(state.view()->topic_count(), 1u);
  EXPECT_EQ(state.view()->partition_count(), 9u);
}

TEST_F(ClusterPartitions, OfOneTopicAreSpreadThoughANodeLeadsFewerOfOthers) {
  const auto leaders_of = [this](const std::string& name) {
    std::map<std::uint64_t, int> count;
    for (const PartitionInfo* partition : state.view()->all_partitions()) {
      if (partition->topic->name == name) ++count[partition->last().leader.value()];
    }
    return count;
  };
  ASSERT_TRUE(apply(partitions("old", 60)));
  add_node(4);
  ASSERT_TRUE(apply(partitions("by-load", 5)));
  EXPECT_EQ(leaders_of("by-load"), (std::map<std::uint64_t, int>{{4, 5}})) << "as earlier versions apply it";
  Command raise;
  raise.mutable_raise_level()->set_level(level_of(Feature::kTopicSpread));
  ASSERT_TRUE(apply(raise));
  ASSERT_TRUE(apply(partitions("logs", 5)));
  EXPECT_EQ(leaders_of("logs"), (std::map<std::uint64_t, int>{{1, 1}, {2, 1}, {3, 1}, {4, 2}}));
  ASSERT_TRUE(apply(partitions("logs", 8, topic("logs")->id)));
  EXPECT_EQ(leaders_of("logs"), (std::map<std::uint64_t, int>{{1, 2}, {2, 2}, {3, 2}, {4, 2}}));
}

TEST_F(ClusterPartitions, BecomeMoreButNeverFewer) {
  Command create;
  create.mutable_create_topic()->set_name("logs");
  ASSERT_TRUE(apply(create));
  const PartitionId id = topic("logs")->id;
  roll("logs");
  ASSERT_TRUE(apply(partitions("logs", 3, id)));
  ASSERT_TRUE(apply(partitions("logs", 3, id)));  // proposed twice
  ASSERT_TRUE(apply(partitions("logs", 5, id)));
  EXPECT_EQ(topic("logs")->topic->partitions, 5u);
  EXPECT_EQ(topic("logs")->segments.size(), 2u);
  EXPECT_EQ(topic("logs#4")->topic->id, id);
  EXPECT_THAT(refused(partitions("logs", 4, id)).detail, HasSubstr("never gets fewer"));
  EXPECT_EQ(refused(partitions("logs", 6)).code, ErrorCode::kExists);
  EXPECT_EQ(refused(partitions("logs", 6, PartitionId(999))).code, ErrorCode::kTopicNotFound);
  EXPECT_EQ(refused(partitions("logs#1", 6, topic("logs#1")->id)).code, ErrorCode::kRefused);
}

TEST_F(ClusterPartitions, AreAllThereOrNone) {
  Command other;
  other.mutable_create_topic()->set_name("logs#3");
  ASSERT_TRUE(apply(other));
  ASSERT_TRUE(apply(partitions("logs", 3)));
  const Error clash = refused(partitions("logs", 4, topic("logs")->id));
  EXPECT_EQ(clash.code, ErrorCode::kExists);
  EXPECT_THAT(clash.detail, HasSubstr("logs#3"));
  EXPECT_EQ(refused(partitions("a", 0)).code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(refused(partitions("a", limits::kMaxPartitions + 1)).code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(refused(partitions("", 1)).code, ErrorCode::kInvalidTopicName);
  Command wide = partitions("a", 2);
  wide.mutable_set_partitions()->mutable_settings()->set_fsync(TopicSettings::INTERVAL);
  EXPECT_EQ(refused(wide).code, ErrorCode::kInvalidArgument);
}

TEST_F(ClusterPartitions, HaveABoundInTheClusterThatRisesWithItsLevel) {
  for (const auto& [level, bound] : {std::pair(5U, 20'000U), std::pair(6U, 100'000U)}) {
    Command raise;
    raise.mutable_raise_level()->set_level(level);
    ASSERT_TRUE(apply(raise));
    while (state.view()->partition_count() < bound - 4'000) {
      const std::string name = fmt::format("t{}", ++index);
      ASSERT_TRUE(state.apply(index, partitions(name, 4'000)));
    }
    EXPECT_EQ(refused(partitions("more", 4'001)).code, ErrorCode::kRefused);
    EXPECT_TRUE(apply(partitions(fmt::format("last{}", level), 4'000)));
    EXPECT_EQ(refused(partitions("more", 2)).code, ErrorCode::kRefused);
  }
}

TEST_F(ClusterPartitions, ASnapshotInStepsHasTheStateOfItsBeginning) {
  ASSERT_TRUE(apply(partitions("logs", 3'500)));
  ASSERT_TRUE(apply(partitions("other", 2)));
  const std::string whole = state.snapshot();
  raft::SnapshotSteps next_step = state.begin_snapshot();
  std::string bytes;
  ASSERT_FALSE(next_step(bytes));
  roll("logs#3499");
  ASSERT_TRUE(trim("logs#3499", 5));
  ASSERT_TRUE(apply(removal("other")));
  while (!next_step(bytes)) {
  }
  ClusterState restored;
  ASSERT_TRUE(restored.restore(bytes));
  EXPECT_TRUE(restored.snapshot() == whole);
  EXPECT_EQ(restored.view()->partition_count(), 3'502U);
}

TEST_F(ClusterPartitions, GetTheOptionsOfTheirTopic) {
  ASSERT_TRUE(apply(partitions("logs", 3)));
  Command change;
  SetTopicOptions& set = *change.mutable_set_topic_options();
  set.set_topic_id(topic("logs")->id.value());
  set.set_expected_version(topic("logs")->topic->options_version);
  set.mutable_settings()->set_retention_bytes(77);
  set.mutable_settings()->set_compacted(true);
  auto& config = *set.mutable_configs()->add_configs();
  config.set_name("cleanup.policy");
  config.set_value("compact");
  set.set_replicas(3);
  ASSERT_TRUE(apply(change));
  for (const char* name : {"logs", "logs#1", "logs#2"}) {
    EXPECT_EQ(topic(name)->topic->options.retention_bytes, 77u);
    EXPECT_EQ(topic(name)->topic->replicas_wanted, 3u);
  }
  EXPECT_EQ(topic("logs")->topic->configs.at("cleanup.policy"), "compact");
  set.set_topic_id(topic("logs#1")->id.value());
  set.set_expected_version(topic("logs#1")->topic->options_version);
  EXPECT_THAT(refused(change).detail, HasSubstr("logs#1 is a partition of logs"));

  ClusterState restored;
  ASSERT_TRUE(restored.restore(state.snapshot()));
  EXPECT_EQ(restored.snapshot(), state.snapshot());
  EXPECT_EQ(restored.view()->find_partition("logs")->topic->configs, topic("logs")->topic->configs);
  EXPECT_EQ(restored.view()->topic_count(), 1u);
}

TEST_F(ClusterPartitions, GoWithTheirTopic) {
  ASSERT_TRUE(apply(partitions("logs", 4)));
  EXPECT_EQ(refused(removal("logs#2")).code, ErrorCode::kRefused);
  ASSERT_TRUE(apply(removal("logs")));
  EXPECT_EQ(state.view()->partition_count(), 0u);
  EXPECT_EQ(state.view()->topic_count(), 0u);
  EXPECT_EQ(state.view()->deleted_partitions().size(), 4u);
  ASSERT_TRUE(apply(partitions("logs", 2)));
}

TEST_F(ClusterPartitions, KeepTheirLeaderAtARollUntilItLeadsTooMany) {
  ASSERT_TRUE(apply(partitions("logs", 12)));
  const auto roll_all = [&] {
    for (std::uint32_t partition = 0; partition < 12; ++partition) roll(partition_name("logs", partition));
  };
  const NodeId before = topic("logs#5")->last().leader;
  roll_all();
  EXPECT_EQ(topic("logs#5")->last().leader, before);
  add_node(4);
  roll_all();
  const auto balanced = leaders();
  ASSERT_EQ(balanced.size(), 4u);
  for (const auto& [node, count] : balanced) EXPECT_EQ(count, 3) << node.value();
  roll_all();
  EXPECT_EQ(leaders(), balanced);
}

TEST_F(ClusterPartitions, AnExactTrimHidesRecordsOfSegmentsThatStay) {
  ASSERT_TRUE(apply(partitions("logs", 1)));
  roll("logs");
  roll("logs");
  ASSERT_TRUE(trim("logs", 13));
  EXPECT_EQ(topic("logs")->segments.front().base, Offset(10));
  EXPECT_EQ(topic("logs")->start(), Offset(13));
  EXPECT_EQ(topic("logs")->readable_start(), Offset(13));
  EXPECT_EQ(state.view()->shared_cursor(*topic("logs")), Offset(13));
  ASSERT_TRUE(trim("logs", 11));  // lower than before: nothing comes back
  EXPECT_EQ(topic("logs")->start(), Offset(13));
  ASSERT_TRUE(trim("logs", 24));  // within the open segment
  EXPECT_EQ(topic("logs")->segments.size(), 1u);
  EXPECT_EQ(topic("logs")->start(), Offset(24));
  ClusterState restored;
  ASSERT_TRUE(restored.restore(state.snapshot()));
  EXPECT_EQ(restored.view()->find_partition("logs")->start(), Offset(24));
}

TEST_F(ClusterPartitions, OfASnapshotBelongTogether) {
  ASSERT_TRUE(apply(partitions("logs", 3)));
  const auto broken = [&](auto&& damage) {
    Snapshot snapshot;
    EXPECT_TRUE(snapshot.ParseFromString(state.snapshot()));
    damage(snapshot);
    ClusterState other;
    const Status status = other.restore(snapshot.SerializeAsString());
    return !status && status.error().code == ErrorCode::kCorrupt;
  };
  EXPECT_FALSE(broken([](Snapshot&) {}));
  EXPECT_TRUE(broken([](Snapshot& s) { s.mutable_topics()->RemoveLast(); }));
  EXPECT_TRUE(broken([](Snapshot& s) { s.mutable_topics(0)->set_partitions(2); }));
  EXPECT_TRUE(broken([](Snapshot& s) { s.mutable_topics(2)->set_head(77); }));
  EXPECT_TRUE(broken([](Snapshot& s) { s.mutable_topics(2)->set_name("logs#02"); }));
}

TEST(ViewPartitions, AScanResumesAfterAnyNameAlsoOneThatIsGone) {
  testing_fakes::FakeMetadata cluster;
  cluster.add_node(NodeId(1));
  EXPECT_TRUE(cluster.view()->partitions() == std::default_sentinel);
  for (int i = 0; i < 600; ++i) {
    Command command;
    command.mutable_create_topic()->set_name("t" + std::to_string(i));
    command.mutable_create_topic()->set_replicas(1);
    ASSERT_TRUE(cluster.apply(command).status);
  }
  const auto names_after = [&](std::string_view after) {
    std::vector<std::string> names;
    for (const ViewPtr view = cluster.view(); const auto& [name, partition] : view->partitions(after))
      names.push_back(name);
    return names;
  };
  const std::vector<std::string> all = names_after({});
  ASSERT_EQ(std::set(all.begin(), all.end()).size(), 600U);
  for (auto last = all.begin(); last != all.end(); ++last) {
    Command command;
    command.mutable_delete_topic()->set_topic_id(cluster.view()->find_partition(*last)->id.value());
    if (last->ends_with('7')) ASSERT_TRUE(cluster.apply(command).status);
    ASSERT_EQ(names_after(*last), std::vector(last + 1, all.end()));
  }
}

}  // namespace
}  // namespace walrus::metadata
