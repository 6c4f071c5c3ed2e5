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

}  // namespace
}  // namespace walrus::raft::test
