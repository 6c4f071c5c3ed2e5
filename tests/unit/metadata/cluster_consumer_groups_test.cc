// Consumer groups of Kafka clients in the cluster's state.
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "base/limits.h"
#include "metadata/state/budget.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/uuid_bytes.h"
#include "tests/fakes/test_seed.h"

namespace walrus::metadata {
namespace {

class ClusterConsumerGroups : public testing::Test {
 protected:
  ClusterConsumerGroups() {
    for (std::uint64_t node = 1; node <= 3; ++node) {
      Command command;
      command.mutable_upsert_node()->set_node_id(node);
      command.mutable_upsert_node()->set_disk_id(uuid_bytes(Uuid(node, node)));
      command.mutable_upsert_node()->set_raft_id(node);
      EXPECT_TRUE(apply(command));
    }
    logs_ = create("logs");
  }

  Status apply(const Command& command) {
    Status status = state_.apply(++index_, command);
    EXPECT_EQ(state_.broken_invariant(), "");
    return status;
  }
  PartitionId create(const std::string& name) {
    Command command;
    command.mutable_create_topic()->set_name(name);
    EXPECT_TRUE(apply(command));
    return state_.view()->find_partition(name)->id;
  }
  Status open(const std::string& group, std::uint64_t node, Epoch expected) {
    Command command;
    command.mutable_open_consumer_group()->set_group(group);
    command.mutable_open_consumer_group()->set_node_id(node);
    command.mutable_open_consumer_group()->set_expected_epoch(expected.value());
    return apply(command);
  }
  ConsumerGroupPtr group(const std::string& name) { return find_consumer_group(*state_.view(), name); }
  /// Opens the group on node 1 for the first time.
  Epoch opened(const std::string& name) {
    EXPECT_TRUE(open(name, 1, Epoch()));
    return group(name)->epoch;
  }
  static CommitOffsets::Change change(const std::string& group, Epoch epoch) {
    CommitOffsets::Change made;
    made.set_group(group);
    made.set_epoch(epoch.value());
    return made;
  }
  static void add(CommitOffsets::Change& to, PartitionId log, std::uint64_t offset) {
    to.add_positions()->set_log(log.value());
    to.mutable_positions()->rbegin()->set_offset(offset);
  }
  Status commit(const std::vector<CommitOffsets::Change>& changes) {
    Command command;
    for (const auto& one : changes) *command.mutable_commit_offsets()->add_changes() = one;
    return apply(command);
  }
  Status commit(const std::string& group, Epoch epoch, std::uint64_t offset) {
    CommitOffsets::Change made = change(group, epoch);
    add(made, logs_, offset);
    return commit({made});
  }
  /// Stores piece `number` of the encoded members, which take `total` bytes. The first piece carries their generation.
  Status store(const std::string& name, std::size_t number, const std::string& bytes, std::size_t total,
               std::uint32_t checksum = 7) {
    CommitOffsets::Change made = change(name, group(name)->epoch);
    if (number == 0) made.set_generation(1);
    if (number == 0) made.set_members(2);
    made.mutable_members_piece()->set_total_bytes(static_cast<std::uint32_t>(total));
    made.mutable_members_piece()->set_checksum(checksum);
    made.mutable_members_piece()->set_offset(static_cast<std::uint32_t>(number * bytes.size()));
    made.mutable_members_piece()->set_bytes(bytes);
    return commit({made});
  }

  ClusterState state_;
  Version index_ = 0;
  PartitionId logs_;
};

TEST_F(ClusterConsumerGroups, TheFirstNodeThatOpensAGroupCoordinatesIt) {
  ASSERT_TRUE(open("billing", 2, Epoch()));
  EXPECT_EQ(open("billing", 3, Epoch()).error().code, ErrorCode::kConflict);
  EXPECT_EQ(group("billing")->coordinator, NodeId(2));
}

TEST_F(ClusterConsumerGroups, AnOldCoordinatorCannotCommit) {
  const Epoch old = opened("billing");
  ASSERT_TRUE(commit("billing", old, 10));
  ASSERT_TRUE(open("billing", 2, old));
  EXPECT_EQ(commit("billing", old, 20).error().code, ErrorCode::kConflict);
  EXPECT_EQ(group("billing")->positions.find(logs_)->offset, Offset(10));
  EXPECT_TRUE(commit("billing", group("billing")->epoch, 30));
  EXPECT_EQ(group("billing")->positions.find(logs_)->offset, Offset(30));
}

TEST_F(ClusterConsumerGroups, ARefusedGroupDoesNotStopTheOthers) {
  const Epoch epoch = opened("billing");
  CommitOffsets::Change good = change("billing", epoch);
  add(good, logs_, 7);
  EXPECT_FALSE(commit({change("nobody", epoch), good}));
  EXPECT_EQ(group("billing")->positions.find(logs_)->offset, Offset(7));
}

TEST_F(ClusterConsumerGroups, AGenerationNeverFalls) {
  const Epoch epoch = opened("billing");
  CommitOffsets::Change made = change("billing", epoch);
  made.set_generation(5);
  made.set_members(2);
  ASSERT_TRUE(commit({made}));
  made.set_generation(4);
  EXPECT_EQ(commit({made}).error().code, ErrorCode::kConflict);
  ASSERT_TRUE(open("billing", 2, epoch));
  EXPECT_EQ(group("billing")->generation, 5U);
  EXPECT_EQ(group("billing")->members, 0U);
}

TEST_F(ClusterConsumerGroups, AGroupWithMembersIsNeitherResetNorDeletedFromOutside) {
  const Epoch epoch = opened("billing");
  CommitOffsets::Change made = change("billing", epoch);
  made.set_generation(1);
  made.set_members(1);
  ASSERT_TRUE(commit({made}));
  CommitOffsets::Change forget = change("billing", epoch);
  forget.set_forget(true);
  forget.set_if_empty(true);
  EXPECT_EQ(commit({forget}).error().code, ErrorCode::kRefused);
  made.set_generation(2);
  made.set_members(0);
  ASSERT_TRUE(commit({made}));
  EXPECT_TRUE(commit({forget}));
  EXPECT_EQ(group("billing"), nullptr);
}

TEST_F(ClusterConsumerGroups, ADeletedTopicTakesItsPositionsAlong) {
  const Epoch epoch = opened("billing");
  const PartitionId other = create("other");
  CommitOffsets::Change made = change("billing", epoch);
  add(made, logs_, 1);
  add(made, other, 2);
  ASSERT_TRUE(commit({made}));
  Command remove;
  remove.mutable_delete_topic()->set_topic_id(logs_.value());
  ASSERT_TRUE(apply(remove));
  EXPECT_EQ(group("billing")->positions.find(logs_), nullptr);
  EXPECT_EQ(group("billing")->positions.find(other)->offset, Offset(2));
  EXPECT_TRUE(commit("billing", epoch, 5)) << "a commit that was under way";
  EXPECT_EQ(group("billing")->positions.size(), 1U);
}

TEST_F(ClusterConsumerGroups, ASnapshotHasThem) {
  const Epoch epoch = opened("billing");
  CommitOffsets::Change made = change("billing", epoch);
  add(made, logs_, 91'200);
  made.mutable_positions(0)->set_leader_epoch(3);
  made.mutable_positions(0)->set_metadata("from host 7");
  made.set_time_ms(1'700'000'000'000);
  made.set_generation(4);
  made.set_members(8);
  ASSERT_TRUE(commit({made}));
  ClusterState restored;
  ASSERT_TRUE(restored.restore(state_.snapshot()));
  EXPECT_EQ(restored.snapshot(), state_.snapshot());
  const ConsumerGroupPtr group = find_consumer_group(*restored.view(), "billing");
  EXPECT_EQ(*group->positions.find(logs_), (ConsumerPosition{.partition = logs_,
                                                             .offset = Offset(91'200),
                                                             .leader_epoch = 3,
                                                             .metadata = "from host 7",
                                                             .committed_ms = 1'700'000'000'000}));
  EXPECT_EQ(group->generation, 4U);
  EXPECT_EQ(group->members, 8U);
}

TEST_F(ClusterConsumerGroups, LongMetadataCountsForMany) {
  const Epoch epoch = opened("billing");
  CommitOffsets::Change made = change("billing", epoch);
  add(made, logs_, 1);
  made.mutable_positions(0)->set_metadata(std::string(kMaxPositionMetadataBytes, 'x'));
  ASSERT_TRUE(commit({made}));
  EXPECT_EQ(group("billing")->weight(), 2 + kMaxPositionMetadataBytes / 64);
  made.mutable_positions(0)->set_metadata(std::string(kMaxPositionMetadataBytes + 1, 'x'));
  EXPECT_EQ(commit({made}).error().code, ErrorCode::kTooLarge);
}

TEST_F(ClusterConsumerGroups, TheClusterKeepsABoundedNumberOfPositions) {
  constexpr std::size_t kWeight = 2 + kMaxPositionMetadataBytes / 64;
  std::size_t committed = 0;
  for (std::size_t i = 0; i <= kFormerMaxPositions / kWeight; ++i) {
    const std::string name = "g" + std::to_string(i);
    Command command;
    command.mutable_open_consumer_group()->set_group(name);
    command.mutable_open_consumer_group()->set_node_id(1);
    ASSERT_TRUE(state_.apply(++index_, command));
    CommitOffsets::Change& made = *command.mutable_commit_offsets()->add_changes();
    made = change(name, Epoch(index_));
    add(made, logs_, 1);
    made.mutable_positions(0)->set_metadata(std::string(kMaxPositionMetadataBytes, 'x'));
    const Status status = state_.apply(++index_, command);
    if (status) {
      ++committed;
    } else {
      EXPECT_EQ(status.error().code, ErrorCode::kOverloaded);
    }
  }
  EXPECT_EQ(committed, kFormerMaxPositions / kWeight);
  EXPECT_EQ(state_.broken_invariant(), "");
}

TEST_F(ClusterConsumerGroups, MembersOutliveTheirCoordinatorOnceAllTheirPiecesHaveCome) {
  opened("billing");
  ASSERT_TRUE(store("billing", 0, "ab", 6));
  ASSERT_TRUE(store("billing", 2, "ef", 6));     // after a gap
  ASSERT_TRUE(store("billing", 1, "xx", 6, 8));  // a piece of other members: the checksum differs
  ASSERT_TRUE(store("billing", 1, "cd", 6));
  EXPECT_FALSE(group("billing")->has_stored_members());
  ASSERT_TRUE(store("billing", 2, "ef", 6));
  ASSERT_TRUE(open("billing", 2, group("billing")->epoch));

  ClusterState restored;
  ASSERT_TRUE(restored.restore(state_.snapshot()));
  const ConsumerGroupPtr found = find_consumer_group(*restored.view(), "billing");
  ASSERT_TRUE(found->has_stored_members());
  std::string bytes;
  for (const SharedBytes& piece : found->stored->pieces) bytes += piece.view();
  EXPECT_EQ(bytes, "abcdef");
  EXPECT_EQ(found->members, 2U);
}

TEST_F(ClusterConsumerGroups, ANewCoordinatorDropsMembersThatAreStoredInPart) {
  opened("billing");
  ASSERT_TRUE(store("billing", 0, "ab", 6));
  ASSERT_TRUE(open("billing", 2, group("billing")->epoch));
  EXPECT_EQ(group("billing")->stored, nullptr);
  EXPECT_EQ(group("billing")->members, 0U);
}

TEST_F(ClusterConsumerGroups, MembersBeyondTheBoundsAreNotStored) {
  opened("large");
  ASSERT_TRUE(store("large", 0, "ab", kMaxStoredGroupBytes + 1));
  EXPECT_EQ(group("large")->stored, nullptr);
  constexpr std::size_t kRoom = kMaxStoredMembersBytes / kMaxStoredGroupBytes;
  for (std::size_t i = 0; i <= kRoom; ++i) {
    const std::string name = std::to_string(i);
    opened(name);
    ASSERT_TRUE(store(name, 0, "ab", kMaxStoredGroupBytes));
    EXPECT_EQ(group(name)->stored != nullptr, i < kRoom) << i;
  }
}

TEST(ConsumerPositions, AreAMapWhoseOldCopiesStay) {
  const std::uint64_t seed = test_seed();
  std::mt19937_64 random(seed);
  ConsumerPositions positions;
  std::map<PartitionId, ConsumerPosition> model;
  for (int round = 0; round < 300; ++round) {
    const ConsumerPositions before = positions;
    const auto model_before = model;
    std::map<PartitionId, ConsumerPositions::Change> changes;
    for (std::uint64_t n = random() % (round % 10 == 0 ? 200 : 5); n > 0; --n) {
      const PartitionId log(1 + random() % 500);
      changes[log] = {.position = {.partition = log,
                                   .offset = Offset(random() % 1000),
                                   .metadata = std::string(random() % 90, 'm')},
                      .forget = random() % 3 == 0};
    }
    std::vector<ConsumerPositions::Change> list;
    for (const auto& [log, change] : changes) {
      list.push_back(change);
      if (change.forget) {
        model.erase(log);
      } else {
        model[log] = change.position;
      }
    }
    positions.apply(list);
    const auto check = [seed](const ConsumerPositions& found, const std::map<PartitionId, ConsumerPosition>& expected) {
      std::vector<ConsumerPosition> all;
      found.each([&](const ConsumerPosition& one) { all.push_back(one); });
      ASSERT_EQ(all.size(), expected.size()) << "seed " << seed;
      ASSERT_EQ(found.size(), expected.size()) << "seed " << seed;
      std::size_t weight = 0;
      auto at = all.begin();
      for (const auto& [log, position] : expected) {
        ASSERT_EQ(*at++, position) << "seed " << seed;
        ASSERT_EQ(*found.find(log), position) << "seed " << seed;
        weight += position.weight();
      }
      ASSERT_EQ(found.weight(), weight) << "seed " << seed;
    };
    check(positions, model);
    check(before, model_before);
    ASSERT_EQ(positions.find(PartitionId(1000)), nullptr);
  }
}

}  // namespace
}  // namespace walrus::metadata
