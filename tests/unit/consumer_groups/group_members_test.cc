// The members of a consumer group: the answer to each request in each state, and invariants under random members.
#include "consumer_groups/group_members.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>

#include "tests/fakes/test_seed.h"

namespace walrus::consumer_groups {
namespace {

using State = GroupMembers::State;

class GroupMembersTest : public testing::Test {
 protected:
  JoinRequest request(const std::string& member, const std::string& metadata = "topics") {
    return {.member = {.id = member},
            .fresh_id = "m" + std::to_string(++ids_),
            .client_id = "client",
            .client_host = "127.0.0.1",
            .session_timeout = 10s,
            .rebalance_timeout = 60s,
            .protocol_type = "consumer",
            .protocols = {{.name = "range", .metadata = metadata}}};
  }
  /// The answer, once there is one.
  using Joined = std::shared_ptr<std::optional<JoinResponse>>;
  Joined join(JoinRequest request) {
    auto answer = std::make_shared<std::optional<JoinResponse>>();
    group_.join(std::move(request), now_, [answer](JoinResponse given) { *answer = std::move(given); });
    deliver();
    return answer;
  }
  using Synced = std::shared_ptr<std::optional<SyncResponse>>;
  Synced sync(const std::string& member, std::vector<SyncRequest::Assignment> assignments = {},
              std::optional<std::int32_t> generation = {}) {
    auto answer = std::make_shared<std::optional<SyncResponse>>();
    group_.sync({.member = {.id = member},
                 .generation = generation.value_or(group_.generation()),
                 .assignments = std::move(assignments)},
                now_, [answer](SyncResponse given) { *answer = std::move(given); });
    deliver();
    return answer;
  }
  void pass(io::Duration time) {
    for (const io::TimePoint until = now_ + time; now_ < until;) {
      now_ = std::min(until, std::max(group_.next_deadline().value_or(until), now_ + 1ns));
      group_.tick(now_);
      deliver();
    }
  }
  void deliver() {
    for (auto& respond : group_.take_responses()) respond(GroupError::kNone);
  }
  /// A stable group of two; `a` leads.
  void make_pair_of_members() {
    const Joined first = join(request(""));
    const Joined second = join(request(""));
    pass(limits::kInitialRebalanceDelay);
    ASSERT_TRUE(*first && *second);
    a_ = (*first)->leader;
    b_ = a_ == (*first)->member ? (*second)->member : (*first)->member;
    const Synced waits = sync(b_);
    EXPECT_FALSE(*waits);
    EXPECT_EQ((*sync(a_, {{a_, "p0"}, {b_, "p1"}}))->assignment, "p0");
    EXPECT_EQ((*waits)->assignment, "p1");
    ASSERT_EQ(group_.state(), State::kStable);
  }

  GroupMembers group_{0};
  io::TimePoint now_{1h};
  int ids_ = 0;
  std::string a_;
  std::string b_;
};

TEST_F(GroupMembersTest, TheLeaderAloneIsToldAllMembers) {
  const Joined first = join(request("", "one"));
  const Joined second = join(request("", "two"));
  EXPECT_FALSE(*first) << "a new group waits for more members";
  pass(limits::kInitialRebalanceDelay);
  ASSERT_TRUE(*first && *second);
  EXPECT_EQ((*first)->generation, 1);
  EXPECT_EQ((*second)->generation, 1);
  EXPECT_EQ((*first)->leader, (*second)->leader);
  EXPECT_EQ((*first)->members.size() + (*second)->members.size(), 2U);
}

TEST_F(GroupMembersTest, WithoutAnInitialDelayTheFirstMemberJoinsAtOnce) {
  JoinRequest wish = request("");
  wish.initial_delay = 0ms;
  EXPECT_TRUE(*join(wish));
}

TEST_F(GroupMembersTest, ALongInitialDelayEndsAtTheRebalanceTimeout) {
  JoinRequest wish = request("");
  wish.initial_delay = 1h;
  const Joined joined = join(wish);
  pass(wish.rebalance_timeout - 1ms);
  EXPECT_FALSE(*joined);
  pass(1ms);
  ASSERT_TRUE(*joined);
  EXPECT_EQ((*joined)->error, GroupError::kNone);
}

TEST_F(GroupMembersTest, ANewMemberLearnsItsIdFirst) {
  JoinRequest wish = request("");
  wish.id_first = true;
  const Joined refused = join(wish);
  EXPECT_EQ((*refused)->error, GroupError::kMemberIdRequired);
  const Joined joined = join(request((*refused)->member));
  pass(limits::kInitialRebalanceDelay);
  EXPECT_EQ((*joined)->error, GroupError::kNone);
  EXPECT_EQ((*joined)->member, (*refused)->member);
}

TEST_F(GroupMembersTest, AHeartbeatTellsOfARebalance) {
  make_pair_of_members();
  EXPECT_EQ(group_.heartbeat({.id = b_}, 1, now_), GroupError::kNone);
  EXPECT_EQ(group_.heartbeat({.id = b_}, 0, now_), GroupError::kIllegalGeneration);
  EXPECT_EQ(group_.heartbeat({.id = "stranger"}, 1, now_), GroupError::kUnknownMemberId);
  const Joined third = join(request(""));
  EXPECT_EQ(group_.heartbeat({.id = b_}, 1, now_), GroupError::kRebalanceInProgress);
  const Joined first = join(request(a_));
  EXPECT_FALSE(*third);
  const Joined second = join(request(b_));
  ASSERT_TRUE(*first && *second && *third) << "all are back";
  EXPECT_EQ((*third)->generation, 2);
}

TEST_F(GroupMembersTest, AMemberThatDoesNotComeBackIsLeftOut) {
  make_pair_of_members();
  const Joined third = join(request(""));
  const Joined first = join(request(a_));
  pass(10s);
  ASSERT_TRUE(*first && *third) << "the session of the second one has ended";
  EXPECT_EQ(group_.members().size(), 2U);
  EXPECT_EQ(group_.heartbeat({.id = b_}, 1, now_), GroupError::kUnknownMemberId);
}

TEST_F(GroupMembersTest, ALeaderThatDoesNotAssignIsLeftOut) {
  const Joined first = join(request(""));
  const Joined second = join(request(""));
  pass(limits::kInitialRebalanceDelay);
  const std::string leader = (*first)->leader;
  const std::string other = leader == (*first)->member ? (*second)->member : (*first)->member;
  const Synced waits = sync(other);
  pass(10s);
  EXPECT_EQ((*waits)->error, GroupError::kRebalanceInProgress);
  EXPECT_FALSE(group_.members().contains(leader));
}

TEST_F(GroupMembersTest, AnEmptyGroupBeginsANewGeneration) {
  make_pair_of_members();
  EXPECT_EQ(group_.leave({.id = a_}, now_), GroupError::kNone);
  EXPECT_EQ(group_.leave({.id = b_}, now_), GroupError::kNone);
  EXPECT_EQ(group_.state(), State::kEmpty);
  EXPECT_EQ(group_.generation(), 2);
  EXPECT_EQ(group_.may_commit({}, -1, now_), GroupError::kNone) << "a client outside of the group";
  EXPECT_EQ(group_.next_deadline(), std::nullopt);
}

TEST_F(GroupMembersTest, OnlyMembersOfTheGenerationCommit) {
  make_pair_of_members();
  EXPECT_EQ(group_.may_commit({.id = a_}, 1, now_), GroupError::kNone);
  EXPECT_EQ(group_.may_commit({.id = a_}, 0, now_), GroupError::kIllegalGeneration);
  EXPECT_EQ(group_.may_commit({}, -1, now_), GroupError::kUnknownMemberId);
  const Joined third = join(request(""));
  EXPECT_EQ(group_.may_commit({.id = a_}, 1, now_), GroupError::kNone) << "what it has read until now";
  (void)join(request(a_));
  (void)join(request(b_));
  EXPECT_EQ(group_.may_commit({.id = a_}, 2, now_), GroupError::kRebalanceInProgress);
}

TEST_F(GroupMembersTest, AStaticMemberThatRestartsKeepsItsPartitions) {
  JoinRequest fixed = request("");
  fixed.member.instance = "host-7";
  const Joined joined = join(fixed);
  pass(limits::kInitialRebalanceDelay);
  const std::string old = (*joined)->member;
  std::optional<SyncResponse> synced;
  group_.sync({.member = {old, "host-7"}, .generation = 1, .assignments = {{old, "p0"}}}, now_,
              [&](SyncResponse answer) { synced = std::move(answer); });
  deliver();
  ASSERT_EQ(synced->assignment, "p0");
  fixed.fresh_id = "again";
  fixed.protocols[0].metadata = "topics, but no generation";
  const Joined again = join(fixed);
  ASSERT_TRUE(*again) << "no rebalance";
  EXPECT_EQ((*again)->generation, 1);
  EXPECT_NE((*again)->leader, "again") << "it must not assign partitions again";
  EXPECT_EQ(group_.heartbeat({old, "host-7"}, 1, now_), GroupError::kFencedInstanceId);
  EXPECT_EQ(group_.members().at("again").assignment, "p0");
}

TEST_F(GroupMembersTest, AMemberWithALongJobIsWaitedFor) {
  JoinRequest worker = request("");
  worker.rebalance_timeout = 2h;
  const Joined first = join(worker);
  pass(limits::kInitialRebalanceDelay);
  (void)sync((*first)->member);
  const Joined second = join(request(""));
  for (int i = 0; i < 700; ++i) {
    pass(9s);
    ASSERT_EQ(group_.heartbeat({(*first)->member}, 1, now_), GroupError::kRebalanceInProgress);
  }
  EXPECT_FALSE(*second);
}

TEST_F(GroupMembersTest, RefuseWhatDoesNotFitTheGroup) {
  make_pair_of_members();
  JoinRequest other = request("");
  other.protocol_type = "connect";
  EXPECT_EQ((*join(other))->error, GroupError::kInconsistentGroupProtocol);
  other = request("");
  other.protocols = {{.name = "sticky", .metadata = ""}};
  EXPECT_EQ((*join(other))->error, GroupError::kInconsistentGroupProtocol);
  other = request("");
  other.session_timeout = 0s;
  EXPECT_EQ((*join(other))->error, GroupError::kInvalidSessionTimeout);
  other = request("");
  other.protocols[0].metadata = std::string(kMaxGroupBytes, 'x');
  EXPECT_EQ((*join(other))->error, GroupError::kGroupMaxSizeReached);
  EXPECT_EQ(group_.state(), State::kStable);
}

TEST_F(GroupMembersTest, KeepTheirPlacesInAGroupThatIsFull) {
  JoinRequest large = request("");
  large.protocols[0].metadata = std::string(kMaxGroupBytes - 1'000, 'x');
  const auto first = join(large);
  pass(1s);
  JoinRequest late = request("");
  late.protocols[0].metadata = std::string(2'000, 'x');
  EXPECT_EQ((*join(late))->error, GroupError::kGroupMaxSizeReached);
  large.member.id = (*first)->member;
  EXPECT_EQ(group_.growth_by(large), 0U);
  large.protocols[0].metadata += late.protocols[0].metadata;
  EXPECT_EQ(group_.growth_by(large), 2'000U);
  EXPECT_EQ((*join(large))->error, GroupError::kNone);
}

/// Members that join, sync, heartbeat, crash and come back at random moments.
class RandomMembers : public GroupMembersTest {
 protected:
  struct Client {
    std::string id;
    std::int32_t generation = -1;
    Joined joining;
    Synced syncing;
  };
  void act(Client& client) {
    if (client.joining) {
      if (*client.joining) on_joined(client, **std::exchange(client.joining, nullptr));
    } else if (client.syncing) {
      if (*client.syncing) on_synced(client, **std::exchange(client.syncing, nullptr));
    } else if (client.generation < 0) {
      client.joining = join(request(client.id));
    } else if (random_() % 20 == 0) {
      client = {};  // crashed, and started again
    } else if (random_() % 20 == 0) {
      (void)group_.leave({.id = client.id}, now_);
      deliver();
      client = {};
    } else {
      on_error(client, group_.heartbeat({.id = client.id}, client.generation, now_));
    }
  }
  void on_joined(Client& client, const JoinResponse& answer) {
    client.id = answer.member;
    if (answer.error != GroupError::kNone) return on_error(client, answer.error);
    client.generation = answer.generation;
    const auto told = views_.emplace(answer.generation, std::pair(answer.leader, answer.protocol)).first->second;
    EXPECT_EQ(told, std::pair(answer.leader, answer.protocol)) << "two views of one generation";
    std::vector<SyncRequest::Assignment> assignments;
    for (const JoinResponse::Member& member : answer.members) {
      assignments.push_back({member.id, std::to_string(answer.generation) + member.id});
    }
    client.syncing = sync(client.id, std::move(assignments), client.generation);
  }
  void on_synced(Client& client, const SyncResponse& answer) {
    if (answer.error != GroupError::kNone) return on_error(client, answer.error);
    EXPECT_EQ(answer.assignment, std::to_string(client.generation) + client.id);
  }
  static void on_error(Client& client, GroupError error) {
    if (error == GroupError::kNone) return;
    if (error == GroupError::kUnknownMemberId) client.id.clear();
    client.generation = -1;
  }

  std::mt19937_64 random_{test_seed()};
  std::map<std::int32_t, std::pair<std::string, std::string>> views_;
};

TEST_F(RandomMembers, OfOneGenerationHaveTheSameViewOfIt) {
  std::vector<Client> clients(6);
  std::int32_t generation = 0;
  std::size_t stable = 0;
  for (int step = 0; step < 20'000; ++step) {
    act(clients[random_() % clients.size()]);
    if (random_() % 3 == 0) pass(std::chrono::milliseconds(random_() % 1500));
    ASSERT_GE(group_.generation(), generation) << "a generation fell";
    generation = group_.generation();
    stable += group_.state() == State::kStable ? 1 : 0;
    const auto next = group_.next_deadline();
    ASSERT_TRUE(!next || *next > now_) << "a deadline has passed, and nothing has happened";
  }
  EXPECT_GT(stable, 100U);
  EXPECT_GT(views_.size(), 100U);
}

}  // namespace
}  // namespace walrus::consumer_groups
