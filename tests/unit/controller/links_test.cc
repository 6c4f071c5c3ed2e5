// What a node concludes from its probes: the state of each link, and whether it is detached.
#include <gtest/gtest.h>

#include <set>

#include "controller/links/contact_judge.h"
#include "controller/links/link.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::controller {
namespace {

using namespace std::chrono_literals;
using ContactState = metadata::Contact::State;

enum class Passes { kAll, kSmall, kNothing };

struct ProbedLink {
  void run_for(io::Duration time, Passes passes, const Link::Answer& answer = {.process = 1}) {
    for (const io::TimePoint end = now + time; now < end; now += kProbeInterval) {
      link.judge(now, passes != Passes::kNothing);
      if (passes != Passes::kNothing) link.on_small_answer(answer, now, now);
      if (passes == Passes::kAll) link.on_large_answer(now);
      if (passes == Passes::kSmall) link.on_large_lost(now, now);
    }
  }
  LinkState state() const { return link.state(now); }

  io::TimePoint now{1h};
  Link link{now};
};

TEST(Link, BreaksAfterASilenceAndIsForgivenOnce) {
  ProbedLink probed;
  EXPECT_FALSE(probed.link.works() || probed.link.is_broken());
  probed.run_for(1s, Passes::kAll);
  probed.run_for(1s, Passes::kNothing);
  EXPECT_EQ(probed.state(), LinkState::kUp);
  probed.run_for(1s, Passes::kNothing);
  EXPECT_EQ(probed.state(), LinkState::kCannotConnect);
  probed.run_for(250ms, Passes::kAll);
  EXPECT_EQ(probed.state(), LinkState::kUp);
  EXPECT_EQ(probed.link.failures(), 1U);
}

TEST(Link, IsBrokenWhileOnlySmallProbesPass) {
  ProbedLink probed;
  probed.run_for(1s, Passes::kAll);
  probed.run_for(4s, Passes::kSmall);
  EXPECT_EQ(probed.state(), LinkState::kLosesLargePackets);
  probed.run_for(10s, Passes::kNothing);
  EXPECT_EQ(probed.state(), LinkState::kCannotConnect);
}

TEST(Link, DoesNotBlameLargePacketsForTheProbesOfOneConnection) {
  ProbedLink probed;
  probed.run_for(1s, Passes::kAll);
  for (const io::Duration age : {500ms, 0ms}) probed.link.on_large_lost(probed.now - age, probed.now);
  probed.run_for(2s, Passes::kNothing);
  probed.link.on_large_lost(probed.now, probed.now);
  EXPECT_EQ(probed.state(), LinkState::kCannotConnect);
}

TEST(Link, IsTrustedLaterAfterEachFurtherFailure) {
  ProbedLink probed;
  probed.run_for(1s, Passes::kAll);
  for (const io::Duration pause : {0s, 10s, 20s, 40s, 80s, 120s, 120s}) {
    probed.run_for(2s, Passes::kNothing);
    const io::TimePoint healed = probed.now;
    while (probed.state() != LinkState::kUp) probed.run_for(kProbeInterval, Passes::kAll);
    EXPECT_EQ(probed.now - healed, std::max<io::Duration>(pause, kProbeInterval));
  }
  probed.run_for(HoldDown::kForgottenAfter, Passes::kAll);
  probed.run_for(2s, Passes::kNothing);
  probed.run_for(250ms, Passes::kAll);
  EXPECT_EQ(probed.state(), LinkState::kUp);
}

TEST(Link, CountsCrashesAgainstThePeerAndCleanStopsAgainstNobody) {
  for (const bool is_clean : {false, true}) {
    ProbedLink probed;
    probed.run_for(1s, Passes::kAll);
    for (std::uint64_t process = 2; process <= 3; ++process) {
      EXPECT_FALSE(probed.link.peer_keeps_crashing(probed.now));
      if (is_clean) probed.link.expect_stop();
      probed.run_for(2s, Passes::kNothing);
      probed.run_for(1s, Passes::kAll, {.process = process});
    }
    EXPECT_EQ(probed.state(), LinkState::kUp);
    EXPECT_EQ(probed.link.peer_keeps_crashing(probed.now), !is_clean);
  }
}

/// Node 1 of five voters.
class ContactTest : public testing::Test {
 protected:
  ContactTest() {
    raft::Members members;
    for (std::uint64_t node = 1; node <= 5; ++node) {
      metadata::Command command;
      command.mutable_upsert_node()->set_node_id(node);
      command.mutable_upsert_node()->set_disk_id(metadata::uuid_bytes(Uuid(node, node)));
      command.mutable_upsert_node()->set_raft_id(node);
      EXPECT_TRUE(state_.apply(node, command));
      members.push_back({.raft_id = RaftId(node), .node_id = NodeId(node), .role = raft::MemberRole::kVoter});
      if (node > 1) links_.try_emplace(NodeId(node), now_);
    }
    state_.set_members(members);
  }

  metadata::Contact run_for(io::Duration time, const std::set<std::uint64_t>& reached, bool has_leader = false) {
    metadata::Contact contact;
    for (const io::TimePoint end = now_ + time; now_ < end; now_ += kProbeInterval) {
      for (auto& [peer, link] : links_) {
        link.judge(now_, true);
        link.set_diagnosis({.process_has_stopped = others_have_stopped_});
        if (!reached.contains(peer.value())) continue;
        link.on_small_answer({.has_leader = peers_have_leader_}, now_, now_);
        link.on_large_answer(now_);
      }
      contact = judge_.judge({*state_.view(), links_, has_leader}, now_);
    }
    return contact;
  }

  io::TimePoint now_{1h};
  metadata::ClusterState state_;
  Links links_;
  ContactJudge judge_{NodeId(1)};
  bool others_have_stopped_ = false;
  bool peers_have_leader_ = false;
};

TEST_F(ContactTest, ANodeWaitsWhileNoMajorityCanBeElsewhere) {
  EXPECT_EQ(run_for(1s, {2, 3}).state, ContactState::kAttached) << "an election";
  EXPECT_EQ(run_for(10min, {2, 3}).state, ContactState::kWaiting);
  const metadata::Contact back = run_for(1s, {2, 3}, true);
  EXPECT_EQ(back.state, ContactState::kAttached);
  EXPECT_EQ(back.last_outage.ended - back.last_outage.began, 10min + 1s);
}

TEST_F(ContactTest, AMinorityIsDetachedAndKeepsItsOwnSide) {
  const metadata::Contact contact = run_for(2s, {2});
  EXPECT_EQ(contact.state, ContactState::kDetached);
  EXPECT_EQ(contact.side, (std::vector{NodeId(1), NodeId(2)}));
}

TEST_F(ContactTest, ANodeWhosePeerHasALeaderIsAlone) {
  peers_have_leader_ = true;
  const metadata::Contact contact = run_for(1250ms, {2, 3, 4});
  EXPECT_EQ(contact.state, ContactState::kDetached);
  EXPECT_EQ(contact.side, std::vector{NodeId(1)});
}

TEST_F(ContactTest, NodesThatSeemToHaveStoppedAreBelievedForSomeTime) {
  others_have_stopped_ = true;
  EXPECT_EQ(run_for(ContactJudge::kMaxDoubt, {}).state, ContactState::kInDoubt);
  EXPECT_EQ(run_for(2s, {}).state, ContactState::kDetached);
}

}  // namespace
}  // namespace walrus::controller
