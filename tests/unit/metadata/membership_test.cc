#include "metadata/service/membership.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>

#include "base/limits.h"
#include "tests/fakes/test_seed.h"

namespace walrus::metadata {
namespace {

using Kind = MembershipStep::Kind;

NodeInfo node(std::uint64_t id, NodeState state = NodeState::kUp, std::uint64_t disk = 0) {
  NodeInfo info;
  info.id = NodeId(id);
  info.raft_id = RaftId(100 + (disk == 0 ? id : disk));
  info.peer_address = "h:" + std::to_string(id);
  info.state = state;
  return info;
}
std::map<NodeId, NodeInfo> table(const std::vector<NodeInfo>& nodes) {
  std::map<NodeId, NodeInfo> all;
  for (const NodeInfo& info : nodes) all[info.id] = info;
  return all;
}
raft::Member voter(std::uint64_t id) { return {RaftId(100 + id), NodeId(id), "", raft::MemberRole::kVoter}; }
raft::Member standby(std::uint64_t id) { return {RaftId(100 + id), NodeId(id), "", raft::MemberRole::kObserver}; }
bool always(RaftId) { return true; }
bool never(RaftId) { return false; }

TEST(Membership, VotersMakeRoomUntilNoRackHasAMajority) {
  std::vector<NodeInfo> infos;
  for (const char rack : std::string("aaaabbcc")) infos.emplace_back(node(infos.size() + 1)).rack = rack;
  const auto nodes = table(infos);
  raft::Members members = {voter(1), voter(2), voter(3), voter(4), voter(5), standby(6), standby(7), standby(8)};
  EXPECT_EQ(next_membership_step(members, nodes, RaftId(101), never).kind, Kind::kNothing) << "nobody could follow";
  int steps = 0;
  for (MembershipStep step; (step = next_membership_step(members, nodes, RaftId(101), always)).kind == Kind::kChange;) {
    members = step.members;
    ASSERT_LE(++steps, 4);
  }
  std::string voting;
  for (const raft::Member& member : members) {
    if (member.role == raft::MemberRole::kVoter) voting += nodes.at(member.node_id).rack;
  }
  EXPECT_EQ(voting, "aabbc");
  EXPECT_EQ(members.front().role, raft::MemberRole::kVoter) << "the leader";
}

TEST(Membership, TheVotersSettleSoThatAnyOfThreeOrMoreRacksMayFail) {
  std::mt19937_64 random(test_seed());
  for (int trial = 0; trial < 500; ++trial) {
    const std::uint64_t size = 1 + random() % 9;
    const std::uint64_t rack_count = 1 + random() % 4;
    std::vector<NodeInfo> infos;
    raft::Members members;
    std::string racks;
    for (std::uint64_t id = 1; id <= size; ++id) {
      racks += infos.emplace_back(node(id)).rack = static_cast<char>('a' + random() % rack_count);
      members.push_back(id == 1 || (id <= limits::kMaxVoters && random() % 2 == 0) ? voter(id) : standby(id));
    }
    SCOPED_TRACE(racks);
    auto nodes = table(infos);
    int steps = 0;
    for (MembershipStep step;
         (step = next_membership_step(members, nodes, RaftId(101), always)).kind == Kind::kChange;) {
      ASSERT_GE(raft::count_voters(step.members), std::min<std::size_t>(raft::count_voters(members), 3));
      members = step.members;
      ASSERT_LE(++steps, 10);
    }
    std::multiset<std::string> voting;
    for (const raft::Member& member : members) {
      NodeInfo& info = nodes.at(member.node_id);
      info.voter = member.role == raft::MemberRole::kVoter;
      if (info.voter) voting.insert(info.rack);
    }
    EXPECT_FALSE(max_replicas_while_growing(nodes)) << "no topic waits for more voters";
    if (std::set(racks.begin(), racks.end()).size() < 3) {
      ASSERT_EQ(voting.size(), std::min<std::size_t>(size, limits::kMaxVoters));
      continue;
    }
    for (const std::string& rack : voting) ASSERT_LT(2 * voting.count(rack), voting.size()) << rack;
  }
}

TEST(Membership, ANewNodeBecomesAStandbyFirstAndAVoterOnceItHasCaughtUp) {
  const auto nodes = table({node(1), node(2)});
  const auto first = next_membership_step({voter(1)}, nodes, RaftId(101), never);
  ASSERT_EQ(first.kind, Kind::kChange);
  ASSERT_EQ(first.members.size(), 2u);
  EXPECT_EQ(first.members[1].role, raft::MemberRole::kObserver);
  EXPECT_EQ(first.members[1].address, "h:2");
  EXPECT_EQ(next_membership_step(first.members, nodes, RaftId(101), never).kind, Kind::kNothing);
  const auto second = next_membership_step(first.members, nodes, RaftId(101), always);
  ASSERT_EQ(second.kind, Kind::kChange);
  EXPECT_EQ(second.members[1].role, raft::MemberRole::kVoter);
  EXPECT_EQ(next_membership_step(second.members, nodes, RaftId(101), always).kind, Kind::kNothing);
}

TEST(Membership, ThereAreAtMostFiveVotersAndAStandbyTakesThePlaceOfOneThatGoes) {
  auto nodes = table({node(1), node(2), node(3), node(4), node(5), node(6)});
  const raft::Members members{voter(1), voter(2), voter(3), voter(4), voter(5), standby(6)};
  EXPECT_EQ(next_membership_step(members, nodes, RaftId(101), always).kind, Kind::kNothing);
  nodes.at(NodeId(3)).state = NodeState::kRemoved;
  const auto removal = next_membership_step(members, nodes, RaftId(101), always);
  ASSERT_EQ(removal.kind, Kind::kChange);
  EXPECT_EQ(find_member(removal.members, RaftId(103)), nullptr);
  const auto promotion = next_membership_step(removal.members, nodes, RaftId(101), always);
  ASSERT_EQ(promotion.kind, Kind::kChange);
  EXPECT_EQ(find_member(promotion.members, RaftId(106))->role, raft::MemberRole::kVoter);
}

TEST(Membership, ALeaderThatIsToGoHandsOverUnlessItIsTheLastVoter) {
  const auto nodes = table({node(1, NodeState::kRemoved), node(2)});
  EXPECT_EQ(next_membership_step({voter(1), voter(2)}, nodes, RaftId(101), always).kind, Kind::kHandOver);
  EXPECT_EQ(next_membership_step({voter(1)}, table({node(1, NodeState::kRemoved)}), RaftId(101), always).kind,
            Kind::kNothing);
}

TEST(Membership, AVoterGoesOnlyWhileThoseWhoStayCanDecideAndASilentOneGoesFirst) {
  auto nodes = table({node(1), node(2, NodeState::kRemoved), node(3)});
  const raft::Members members{voter(1), voter(2), voter(3)};
  const auto answers = [](RaftId member) { return member == RaftId(102); };
  EXPECT_EQ(next_membership_step(members, nodes, RaftId(101), answers).kind, Kind::kNothing);
  nodes.at(NodeId(3)).state = NodeState::kRemoved;
  const auto step = next_membership_step(members, nodes, RaftId(101), answers);
  ASSERT_EQ(step.kind, Kind::kChange);
  EXPECT_EQ(find_member(step.members, RaftId(103)), nullptr);
  EXPECT_NE(find_member(step.members, RaftId(102)), nullptr);
}

TEST(Membership, ANodeWithANewDiskIsAnotherMember) {
  const auto nodes = table({node(1), node(2, NodeState::kUp, 77)});
  const auto step = next_membership_step({voter(1), voter(2)}, nodes, RaftId(101), never);
  ASSERT_EQ(step.kind, Kind::kChange);
  EXPECT_EQ(step.members, raft::Members{voter(1)});
}

TEST(Membership, ANodeWithANewDiskIsAddedOnlyWhenItsOldMemberHasLeft) {
  const raft::Members members{voter(1), voter(2), {RaftId(103), NodeId(3), "h:3", raft::MemberRole::kVoter}};
  const auto nodes = table({node(1), node(2), node(3, NodeState::kUp, 77)});
  EXPECT_EQ(next_membership_step(members, nodes, RaftId(101), never).kind, Kind::kNothing);
  const auto answers = [](RaftId member) { return member == RaftId(102); };
  const auto removal = next_membership_step(members, nodes, RaftId(101), answers);
  EXPECT_EQ(removal.members, (raft::Members{voter(1), voter(2)}));
  const auto addition = next_membership_step(removal.members, nodes, RaftId(101), answers);
  EXPECT_NE(find_member(addition.members, RaftId(177)), nullptr);
}

TEST(Membership, ADrainingOrDownNodeIsNotMadeAVoter) {
  auto nodes = table({node(1), node(2, NodeState::kDown)});
  EXPECT_EQ(next_membership_step({voter(1), standby(2)}, nodes, RaftId(101), always).kind, Kind::kNothing);
  nodes = table({node(1), node(2)});
  nodes.at(NodeId(2)).draining = true;
  EXPECT_EQ(next_membership_step({voter(1), standby(2)}, nodes, RaftId(101), always).kind, Kind::kNothing);
}

TEST(Membership, AnyTableIsReachedBySingleStepsAndEveryStepChangesOneMember) {
  const std::uint64_t seed = test_seed();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random(seed);
  for (int round = 0; round < 200; ++round) {
    raft::Members members{voter(1)};
    RaftId leader(101);
    for (int change = 0; change < 10; ++change) {
      std::vector<NodeInfo> nodes;
      for (std::uint64_t id = 1; id <= 8; ++id) {
        if (random() % 2 == 0) nodes.push_back(node(id, random() % 4 == 0 ? NodeState::kRemoved : NodeState::kUp));
      }
      const auto all = table(nodes);
      int steps = 0;
      for (; steps < 100; ++steps) {
        const auto step = next_membership_step(members, all, leader, always);
        if (step.kind == Kind::kNothing) break;
        if (step.kind == Kind::kHandOver) {
          const auto other = std::ranges::find_if(members, [&](const raft::Member& member) {
            return member.role == raft::MemberRole::kVoter && member.raft_id != leader;
          });
          ASSERT_NE(other, members.end());
          leader = other->raft_id;
          continue;
        }
        std::size_t different = 0;
        for (const raft::Member& after : step.members) {
          const raft::Member* before = find_member(members, after.raft_id);
          different += before == nullptr || *before != after;
        }
        for (const raft::Member& before : members) different += find_member(step.members, before.raft_id) == nullptr;
        ASSERT_EQ(different, 1u);
        members = step.members;
        const raft::Member* leading = find_member(members, leader);
        ASSERT_TRUE(leading != nullptr && leading->role == raft::MemberRole::kVoter);
      }
      ASSERT_LT(steps, 100) << "the steps do not end";
      ASSERT_LE(raft::count_voters(members), limits::kMaxVoters);
    }
  }
}

}  // namespace
}  // namespace walrus::metadata
