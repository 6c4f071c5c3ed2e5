// Groups whose coordinator assigns. tests/differential compares single responses with Kafka's.
#include "consumer_groups/membership.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>

#include "tests/fakes/fake_metadata.h"
#include "tests/fakes/test_seed.h"

namespace walrus::consumer_groups {
namespace {

class AssignedTest : public testing::Test {
 protected:
  struct Consumer {
    std::int32_t epoch = kJoinEpoch;
    TopicPartitions told = {};
    TopicPartitions owned = {};
  };

  AssignedTest() {
    cluster_.add_node(NodeId(1));
    cluster_.raise_level();
    set_partitions("t", 6);
  }
  void set_partitions(const std::string& name, std::uint32_t count) {
    metadata::Command command;
    command.mutable_set_partitions()->set_name(name);
    command.mutable_set_partitions()->set_count(count);
    if (const auto topic = cluster_.view()->find_topic(name)) {
      command.mutable_set_partitions()->set_topic_id(topic->id.value());
    }
    ASSERT_TRUE(cluster_.apply(command).status);
  }

  MemberHeartbeat full(const std::string& id) {
    return {.member = {id},
            .epoch = consumers_[id].epoch,
            .session_timeout = 45s,
            .interval = 1s,
            .rebalance_timeout = 10s,
            .topics = TopicNames{"t"},
            .owned = consumers_[id].owned};
  }
  /// Sends a heartbeat, and checks that any change of the group raises its revision, so that it is stored.
  HeartbeatResult send(MemberHeartbeat request) {
    const std::uint64_t revision = group_.revision();
    const std::string before = group_.to_message().SerializeAsString();
    HeartbeatResult result;
    group_.heartbeat(std::move(request), cluster_.view(), now_,
                     [&](HeartbeatResult given) { result = std::move(given); });
    for (auto& respond : group_.take_responses()) respond(GroupError::kNone);
    EXPECT_TRUE(group_.revision() > revision || group_.to_message().SerializeAsString() == before);
    return result;
  }
  /// The consumer takes new partitions at once. It gives up the others only if it `obeys`.
  HeartbeatResult beat(const std::string& id, bool obeys = true) {
    const HeartbeatResult result = send(full(id));
    EXPECT_EQ(result.error, GroupError::kNone);
    Consumer& consumer = consumers_[id];
    consumer.epoch = result.epoch;
    consumer.told = result.assignment.value_or(consumer.told);
    TopicPartitions both;
    std::ranges::set_union(consumer.told, consumer.owned, std::back_inserter(both));
    consumer.owned = obeys ? consumer.told : both;
    return result;
  }
  void settle() {
    for (int round = 0; round < 3; ++round) {
      for (const auto& [id, consumer] : consumers_) beat(id);
    }
    EXPECT_STREQ(group_.state_name(), "Stable");
  }
  void pass(io::Duration time) {
    now_ += time;
    if (group_.next_deadline() <= now_) group_.tick(*cluster_.view(), now_);
  }

  testing_fakes::FakeMetadata cluster_;
  Membership group_;
  std::map<std::string, Consumer> consumers_;
  io::TimePoint now_{};
};

TEST_F(AssignedTest, AJoinThatArrivesAfterItsRetryDoesNotFenceTheMember) {
  const MemberHeartbeat delayed = full("a");
  const std::int32_t epoch = beat("a").epoch;
  set_partitions("t", 7);
  EXPECT_GT(send(delayed).epoch, epoch);
  EXPECT_EQ(beat("a").error, GroupError::kNone);
}

TEST_F(AssignedTest, AHeartbeatThatArrivesAfterItsRetryDoesNotFenceTheMember) {
  beat("a");
  const MemberHeartbeat delayed = full("a");
  set_partitions("t", 7);
  const std::int32_t epoch = beat("a").epoch;
  ASSERT_GT(epoch, delayed.epoch);
  set_partitions("t", 8);
  EXPECT_GT(send(delayed).epoch, epoch);
  EXPECT_EQ(beat("a").error, GroupError::kNone);
}

TEST_F(AssignedTest, NoPartitionHasTwoOwnersAndNobodyIsFencedWhateverIsLost) {
  std::mt19937_64 random(test_seed());
  std::uint32_t partitions = 6;
  for (int step = 0; step < 1'500 && !HasFailure(); ++step) {
    const std::string id = std::to_string(random() % 5);
    const std::uint64_t fate = random() % 100;
    if (fate < 8) {
      send({.member = {id}, .epoch = kLeaveEpoch});
      consumers_.erase(id);
    } else if (fate < 30) {
      MemberHeartbeat lost = full(id);
      lost.assignor = fate < 12 ? kRangeAssignor : kUniformAssignor;
      send(lost);
    } else if (fate < 40) {
      group_ = Membership(group_.to_message(), now_);
    } else if (fate == 40) {
      set_partitions("t", ++partitions);
    } else {
      beat(id, fate % 2 == 0);
    }
    std::set<TopicPartition> owned;
    for (const auto& [name, consumer] : consumers_) {
      for (const TopicPartition& partition : consumer.owned) ASSERT_TRUE(owned.insert(partition).second) << step;
    }
  }
  beat("0");
  for (auto& [id, consumer] : consumers_) beat(id);
  settle();
  std::size_t owned = 0;
  for (const auto& [id, consumer] : consumers_) owned += consumer.owned.size();
  EXPECT_EQ(owned, partitions);
}

TEST_F(AssignedTest, AMemberThatDoesNotRevokeInTimeIsRemoved) {
  beat("slow");
  beat("new");
  beat("slow", false);
  pass(9s);
  beat("slow", false);
  EXPECT_EQ(beat("new").interval, 1s) << "also while it waits for partitions";
  EXPECT_TRUE(consumers_["new"].owned.empty());
  pass(1s);
  EXPECT_EQ(beat("new").assignment->size(), 6U);
  EXPECT_EQ(send(full("slow")).error, GroupError::kUnknownMemberId);
}

TEST_F(AssignedTest, AStableGroupWritesNothingAndASilentMemberExpires) {
  beat("a");
  beat("b");
  settle();
  const std::uint64_t revision = group_.revision();
  pass(44s);
  EXPECT_EQ(beat("a").interval, 1s);
  EXPECT_EQ(group_.revision(), revision);
  pass(1s);
  EXPECT_EQ(beat("a").assignment->size(), 6U);
}

TEST_F(AssignedTest, RepeatingAnAssignmentThatTheMemberLacksNeedsAWrite) {
  beat("a");
  const std::uint64_t revision = group_.revision();
  consumers_["a"].owned.pop_back();
  beat("a");
  EXPECT_GT(group_.revision(), revision);
}

TEST_F(AssignedTest, APatternIsMatchedAgainWhenTopicsComeAndByTheNextCoordinator) {
  MemberHeartbeat join = full("a");
  join.pattern = "u.*";
  join.matched.emplace();
  consumers_["a"].epoch = send(join).epoch;
  pass(1s);
  EXPECT_EQ(send(full("a")).pattern_to_match, "");
  set_partitions("u1", 2);
  MemberHeartbeat again = full("a");
  EXPECT_EQ(send(again).pattern_to_match, "u.*");
  again.matched = TopicNames{"u1"};
  EXPECT_EQ(send(again).assignment->size(), 8U);
  group_ = Membership(group_.to_message(), now_);
  EXPECT_EQ(send(full("a")).pattern_to_match, "u.*");
}

TEST_F(AssignedTest, ANewTopicOfAPatternIsSharedAtOnceButOnlyWithMembersThatMaySeeIt) {
  const auto match = [&](const std::string& id, TopicNames found) {
    MemberHeartbeat request = full(id);
    request.topics.emplace();
    request.pattern = "u.*";
    request.matched = std::move(found);
    const HeartbeatResult result = send(request);
    consumers_[id].epoch = result.epoch;
    consumers_[id].owned = result.assignment.value();
    return consumers_[id].owned.size();
  };
  for (const std::string id : {"a", "b", "denied"}) match(id, {});
  set_partitions("u1", 6);
  EXPECT_EQ(match("a", {"u1"}), 2U);
  const TopicPartitions first = consumers_["a"].owned;
  const HeartbeatResult unmatched =
      send({.member = {"denied"}, .epoch = consumers_["denied"].epoch, .session_timeout = 45s});
  EXPECT_EQ(unmatched.pattern_to_match, "u.*");
  EXPECT_FALSE(unmatched.assignment);
  EXPECT_EQ(match("denied", {}), 0U);
  EXPECT_EQ(match("b", {"u1"}), 3U);
  EXPECT_EQ(match("a", {"u1"}), 3U);
  EXPECT_TRUE(std::ranges::includes(consumers_["a"].owned, first));
}

TEST_F(AssignedTest, TheTargetsOfALargeGroupAreComputedAtIntervals) {
  MemberHeartbeat join = full("a");
  for (int i = 10'000; i < 15'000; ++i) join.topics->push_back("u" + std::to_string(i));
  send(join);
  beat("b");
  EXPECT_STREQ(group_.state_name(), "Assigning");
  pass(100ms);
  beat("b");
  EXPECT_STREQ(group_.state_name(), "Reconciling");
}

TEST_F(AssignedTest, ASubscriptionThatIsTooLargeLeavesNoTrace) {
  MemberHeartbeat join = full("a");
  join.topics = TopicNames{std::string(kMaxGroupBytes, 'x')};
  EXPECT_EQ(send(join).error, GroupError::kGroupMaxSizeReached);
  EXPECT_EQ(group_.revision() + group_.bytes(), 0U);
}

TEST_F(AssignedTest, OnlyWhatChangesCountsAsGrowth) {
  EXPECT_GT(group_.growth_by(full("a")), 0U);
  beat("a");
  MemberHeartbeat request = full("a");
  EXPECT_EQ(group_.growth_by(request), 0U);
  request.topics = TopicNames{"u"};
  EXPECT_EQ(group_.growth_by(request), 1U) << "it may have more partitions";
  request.topics = TopicNames{"t"};
  request.rack = "north";
  EXPECT_EQ(group_.growth_by(request), 5U);
  request.epoch = kLeaveEpoch;
  EXPECT_EQ(group_.growth_by(request), 0U);
}

TEST_F(AssignedTest, WhatACooperativeClassicMemberIsGivingUpStaysItsOwnAfterTheConversion) {
  const auto subscription = [](std::vector<std::uint32_t> owned) {
    return std::string("\0\1\0\0\0\1\0\1t\0\0\0\0", 13) + encode_assignment({{"t", std::move(owned)}}, 0).substr(2);
  };
  const auto join = [&](const std::string& id, std::vector<std::uint32_t> owned) {
    group_.join({.member = {id},
                 .fresh_id = "old",
                 .session_timeout = 45s,
                 .rebalance_timeout = 45s,
                 .protocol_type = "consumer",
                 .protocols = {{"sticky", subscription(std::move(owned))}}},
                cluster_.view(), now_, [](const JoinResponse& joined) { EXPECT_EQ(joined.error, GroupError::kNone); });
  };
  join("", {0, 1, 2, 3, 4, 5});
  pass(1s);
  group_.sync({.member = {"old"}, .generation = 1, .assignments = {{"old", encode_assignment({{"t", {0, 1, 2}}}, 1)}}},
              *cluster_.view(), now_, [](const SyncResponse&) {});
  EXPECT_EQ(beat("new").assignment->size(), 0U);
  EXPECT_EQ(group_.heartbeat({"old"}, 1, cluster_.view(), now_), GroupError::kRebalanceInProgress);
  join("old", {0, 1, 2});
  EXPECT_EQ(beat("new").assignment->size(), 3U);
  pass(44s);
  EXPECT_EQ(group_.heartbeat({"old"}, group_.generation(), cluster_.view(), now_), GroupError::kNone);
  pass(1s);
  EXPECT_EQ(group_.type(), GroupType::kClassic);
  EXPECT_EQ(send(full("new")).error, GroupError::kUnknownMemberId);
}

}  // namespace
}  // namespace walrus::consumer_groups
