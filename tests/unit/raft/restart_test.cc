// What a member shows after a restart.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "raft/consensus.h"
#include "tests/fakes/test_seed.h"
#include "tests/unit/raft/group.h"

namespace walrus::raft::test {
namespace {

using namespace std::chrono_literals;

TEST(Consensus, ADelayedMessageDoesNotMakeARestartedMemberReadyWithAnOlderState) {
  const std::uint64_t seed = test_seed();
  SCOPED_TRACE(fmt::format("seed {}", seed));
  RaftGroup group(seed, {});
  group.start_voters(3);
  const NodeId leader = group.await_leader()->id;
  GroupNode& follower = group.node(leader.value() % 3 + 1);
  Message delayed;
  const auto commits = [](const Message& message) {
    return std::min<std::uint64_t>(message.commit, message.index + message.entries.size());
  };
  group.tamper = [&](NodeId to, Message& message) {
    if (to == follower.id && commits(message) > commits(delayed)) delayed = message;
    return true;
  };
  group.propose_and_wait();
  ASSERT_TRUE(group.run_until([&] { return group.converged(); }));
  group.tamper = {};
  group.propose_and_wait();
  ASSERT_TRUE(group.run_until([&] { return group.converged(); }));

  follower.crash(io::CrashModel::kLoseUnsynced);
  group.isolate(follower.id.value());
  group.world.run_for(10ms);  // what is in flight gets lost
  ASSERT_TRUE(follower.start());
  group.world.run_for(1ms);
  follower.member->receive(leader, delayed);
  ASSERT_EQ(follower.machine.applied.size(), 1u);
  EXPECT_FALSE(follower.member->ready());
  group.heal();
  ASSERT_TRUE(group.run_until([&] { return follower.member->ready(); }));
  EXPECT_EQ(follower.machine.applied.size(), 2u);
}

TEST(Consensus, APreVoteFromBeforeARestartDoesNotRaiseTheTerm) {
  const std::uint64_t seed = test_seed();
  SCOPED_TRACE(fmt::format("seed {}", seed));
  RaftGroup group(seed, {});
  group.start_voters(3);
  const GroupNode& leader = *group.await_leader();
  GroupNode& follower = group.node(leader.id.value() % 3 + 1);
  group.propose_and_wait();
  ASSERT_TRUE(group.run_until([&] { return group.converged(); }));
  follower.crash(io::CrashModel::kLoseUnsynced);
  group.isolate(follower.id.value());
  group.world.run_for(10ms);  // what is in flight gets lost
  ASSERT_TRUE(follower.start());
  group.world.run_for(1ms);

  const std::uint64_t term = follower.member->vote().term;
  follower.member->receive(leader.id, {.type = Message::Type::kRequestVoteResult,
                                       .from = leader.raft_id,
                                       .to = follower.raft_id,
                                       .term = term + 1,
                                       .granted = true,
                                       .pre_vote = true});
  EXPECT_EQ(follower.member->vote().term, term);
}

// The leader probes the member, and hears that its log ends before the match index.
TEST(Consensus, AMemberThatReturnsLateWithAnOlderDirectoryGetsWhatItLacks) {
  for (const int missed : {5, 300}) {  // within the leader's log, and before its snapshot
    SCOPED_TRACE(fmt::format("{} entries missed", missed));
    RaftGroup group(test_seed(), {});
    group.start_voters(3);
    const auto commit = [&](int entries) {
      for (int i = 0; i < entries; ++i) group.propose_and_wait();
      return group.run_until([&] { return group.converged(); });
    };
    ASSERT_TRUE(commit(5));
    GroupNode& follower = group.node(group.leader()->id == NodeId(1) ? 2 : 1);
    auto backup = follower.disk->image_after_power_cut(group.world, io::CrashModel::kLoseUnsynced, 1);
    ASSERT_TRUE(commit(5));
    follower.crash(io::CrashModel::kLoseUnsynced);
    group.world.run_for(5s);
    ASSERT_TRUE(commit(missed));
    group.world.run_for(5s);
    follower.disk = std::move(backup);
    ASSERT_TRUE(follower.start());
    ASSERT_TRUE(group.run_until([&] { return group.converged(); }, 5s)) << group.describe();
    ASSERT_TRUE(commit(1));
    group.expect_acknowledged_exactly_once(group.members_up());
  }
}

}  // namespace
}  // namespace walrus::raft::test
