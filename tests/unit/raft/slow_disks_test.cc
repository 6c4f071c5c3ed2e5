// Members whose disks take longer for a write than an election timeout.
#include <gtest/gtest.h>

#include <chrono>

#include "tests/fakes/test_seed.h"
#include "tests/unit/raft/group.h"

namespace walrus::raft::test {
namespace {

using namespace std::chrono_literals;

class SlowDisks : public testing::Test {
 protected:
  SlowDisks() {
    group_.start_voters(3);
    group_.propose_and_wait();
  }
  void slow_down_all() {
    for (auto& [id, node] : group_.nodes) node->disk->set_latency(700ms, 900ms);
  }

  RaftGroup group_{test_seed(), {.snapshot_threshold = 20, .snapshot_trailing = 200, .log_file_bytes = 4096}};
};

TEST_F(SlowDisks, CostNoElectionThroughSnapshotsAndNewFiles) {
  GroupNode& leader = *group_.await_leader();
  const auto elections = group_.elections;
  slow_down_all();
  for (int i = 0; i < 300; ++i) {
    ASSERT_NE(group_.propose(leader), 0U) << group_.describe();
    group_.world.run_for(100ms);
  }
  ASSERT_TRUE(group_.run_until([&] { return group_.converged(); }));
  EXPECT_EQ(group_.elections, elections);
  EXPECT_EQ(group_.acknowledged.size(), 301U);
  EXPECT_GT(leader.member->snapshot_index(), 0U);
}

TEST_F(SlowDisks, StillElectALeader) {
  slow_down_all();
  group_.await_leader()->crash(io::CrashModel::kLoseUnsynced);
  EXPECT_TRUE(group_.run_until([&] { return group_.leader() != nullptr; }, 120s)) << group_.describe();
}

TEST_F(SlowDisks, ALeaderWhoseDiskHangsIsReplacedAndComesBack) {
  GroupNode& stalled = *group_.await_leader();
  const std::uint64_t applied = stalled.member->applied_index();
  stalled.disk->set_latency(10s, 10s);
  group_.propose(stalled);
  stalled.disk->set_latency(50us, 500us);
  ASSERT_TRUE(group_.run_until([&] { return group_.leader() != nullptr && group_.leader() != &stalled; }, 4s));
  EXPECT_TRUE(stalled.member->metrics().stalled);
  EXPECT_EQ(stalled.member->applied_index(), applied) << "it applies only what a restart would find";
  ASSERT_TRUE(group_.run_until([&] { return group_.converged(); }));
  EXPECT_FALSE(stalled.member->metrics().stalled);
  EXPECT_EQ(stalled.member->metrics().suspended, "");
}

TEST_F(SlowDisks, AVoteIsDurableBeforeItIsSent) {
  for (auto& [id, node] : group_.nodes) node->disk->set_latency(10ms, 50ms);
  unsigned votes = 0;
  group_.tamper = [&](NodeId, const Message& message) {
    if (message.type != Message::Type::kRequestVoteResult || message.pre_vote || !message.granted) return true;
    ++votes;
    const auto vote = decode_vote(group_.node(message.from.value() - 1000).disk->durable_content("/raft/vote"));
    EXPECT_TRUE(vote && vote->term >= message.term);
    return true;
  };
  group_.await_leader()->crash(io::CrashModel::kLoseUnsynced);
  group_.propose_and_wait();
  EXPECT_GT(votes, 0U);
}

}  // namespace
}  // namespace walrus::raft::test
