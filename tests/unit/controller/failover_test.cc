// Segments of three replicas whose leader is lost: another node finds the end, the topic continues, and the old leader
// acknowledges nothing more. Brokers, replicas and failover of three nodes over fakes.
#include "controller/failover.h"

#include <gtest/gtest.h>

#include "metadata/state/uuid_bytes.h"
#include "storage/record_batch.h"
#include "tests/unit/broker/broker_fixture.h"

namespace walrus::controller {
namespace {

using namespace std::chrono_literals;
using broker::Client;
using broker::Replies;

class FailoverTest : public broker::BrokerTest {
 protected:
  FailoverTest() : BrokerTest(3) {
    for (std::size_t number = 1; number <= 3; ++number) {
      // Each Failover gets its own metadata client: a fake client takes one watcher, and the broker has the node's.
      views_.push_back(std::make_unique<testing_fakes::FakeMetadataClient>(cluster_, loop_));
      takeovers_.push_back(std::make_unique<Failover>(loop_, node(number).transport, *views_.back(),
                                                      node(number).broker.replicas(), NodeId(number),
                                                      [](std::string_view) { return true; }));
      takeovers_.back()->start();
    }
    metadata::Command command;
    command.mutable_create_topic()->set_name("logs");
    command.mutable_create_topic()->set_replicas(3);
    EXPECT_TRUE(cluster_.apply(command).status);
    run();
  }

  metadata::PartitionPtr logs() { return cluster_.view()->find_partition("logs"); }
  /// The replies to the client for these PUTs.
  Replies puts(std::size_t at, std::initializer_list<std::string_view> payloads) {
    client_ = std::make_shared<Client>();
    next_slot_ = 0;
    for (const std::string_view payload : payloads) put(at, "logs", payload);
    settle();
    return replies();
  }
  void begin_seal(std::uint64_t recoverer, Epoch expected_seal_epoch = Epoch()) {
    metadata::Command command;
    metadata::BeginSeal& begin = *command.mutable_begin_seal();
    begin.set_topic_id(logs()->id.value());
    begin.set_segment_id(logs()->last().id.value());
    begin.set_epoch(logs()->last().epoch.value());
    begin.set_expected_seal_epoch(expected_seal_epoch.value());
    begin.set_recoverer(recoverer);
    ASSERT_TRUE(cluster_.apply(command).status);
    settle();
  }
  void settle_for(io::Duration duration) {
    for (io::Duration done{}; done < duration; done += 50ms) {
      world_.run_for(50ms);
      settle();
    }
  }

  /// Node 1 gets no new view, and no node reaches it.
  void cut_off_leader() {
    node(1).metadata.hold_back(true);
    views_[0]->hold_back(true);
    network_.cut(NodeId(1));
  }
  void let_leader_back() {
    node(1).metadata.hold_back(false);
    views_[0]->hold_back(false);
    network_.heal(NodeId(1));
    settle_for(1s);
  }
  /// Restarts the broker of node 1 on `disk`, sends it one request, and stops it.
  void ask_reborn(storage::ShardStore& disk, protocol::Verb verb, std::string_view payload) {
    leader::LeaderOptions options{.self = NodeId(1)};
    broker::ShardDirectory directory;
    broker::Broker reborn(loop_, disk, node(1).metadata, node(1).transport, directory, options);
    directory.shards = {{&loop_, &reborn}};
    text::execute(reborn, {.verb = verb, .topic = "logs", .payload = payload}, client_, next_slot_++);
    reborn.flush();
    settle_for(500ms);
    reborn.stop(1s, [](const Status&) {});
    settle();
  }

  std::vector<std::unique_ptr<testing_fakes::FakeMetadataClient>> views_;
  std::vector<std::unique_ptr<Failover>> takeovers_;
};

TEST_F(FailoverTest, ATopicGoesOnWithoutItsLeader) {
  ASSERT_EQ(puts(2, {"a", "b"}), Replies(2, "OK"));
  network_.cut(NodeId(1));
  begin_seal(2);
  ASSERT_EQ(logs()->segments.size(), 2u);
  EXPECT_EQ(logs()->segments[0].end, Offset(2));
  EXPECT_EQ(logs()->segments[0].replicas, (std::vector{NodeId(2), NodeId(3)})) << "the holders that were seen";
  EXPECT_EQ(puts(3, {"c"}), Replies(1, "OK"));
  EXPECT_EQ(segment(2, *logs(), 0)->hash(), segment(3, *logs(), 0)->hash());
  EXPECT_EQ(logs()->segments[0].hash, segment(3, *logs(), 0)->hash());
}

TEST_F(FailoverTest, ALeaderThatWasFencedAcknowledgesNothingMore) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  node(1).metadata.hold_back(true);  // it gets no new view
  views_[0]->hold_back(true);
  network_.cut(NodeId(1));
  begin_seal(2);
  ASSERT_EQ(logs()->segments.size(), 2u);
  const Replies late = puts(1, {"late"});
  ASSERT_EQ(late.size(), 1u);
  EXPECT_TRUE(late[0].starts_with("ERR ")) << late[0];
  EXPECT_EQ(logs()->segments[0].end, Offset(1));
}

TEST_F(FailoverTest, ALeaderThatWasReplacedDoesNotSayEmpty) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  get(1, "logs");
  settle();
  cut_off_leader();
  begin_seal(2);
  ASSERT_EQ(puts(3, {"b"}), Replies(1, "OK"));
  client_ = std::make_shared<Client>();
  next_slot_ = 0;
  get(1, "logs");
  settle_for(500ms);
  EXPECT_EQ(replies(), Replies{}) << "it cannot know";
  let_leader_back();
  ASSERT_EQ(replies().size(), 1u);
  // The cursor's last steps were lost with the leader. Records may be delivered again, but are never skipped.
  EXPECT_TRUE(replies()[0] == "OK a" || replies()[0] == "OK b") << replies()[0];
}

TEST_F(FailoverTest, ALeaderThatWasReplacedRefusesNoCommitOfWhatItDoesNotKnow) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  cut_off_leader();
  begin_seal(2);
  ASSERT_EQ(puts(3, {"b", "c"}), Replies(2, "OK"));
  client_ = std::make_shared<Client>();
  text::execute(node(1).broker,
                {.verb = protocol::Verb::kCommit,
                 .topic = "logs",
                 .name = "audit",
                 .arguments = protocol::GroupArguments{.position = {protocol::Position::Kind::kOffset, 3}}},
                client_, 0);
  node(1).broker.flush();
  settle_for(500ms);
  EXPECT_EQ(replies(), Replies{}) << "it cannot know";
  let_leader_back();
  EXPECT_EQ(replies(), Replies(1, "OK 3"));
}

TEST_F(FailoverTest, ABusySegmentDoesNotWaitForAFollowerThatIsDown) {
  network_.cut(NodeId(3));
  set_state(3, metadata::NodeState::kDown);
  for (int i = 0; i < 5; ++i) {
    ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
    settle_for(500ms);
  }
  EXPECT_FALSE(logs()->last().has_replica(NodeId(3)));
}

TEST_F(FailoverTest, AFollowerThatLagsIsLeftOutOfTheNextSegment) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  network_.cut(NodeId(3));
  set_state(3, metadata::NodeState::kDown);
  ASSERT_EQ(puts(1, {"b"}), Replies(1, "OK"));
  settle_for(2 * limits::kFollowerTimeout + 500ms);
  ASSERT_EQ(logs()->segments.size(), 1u) << "an idle segment waits for the node's return";
  settle_for(limits::kRepairGrace);
  ASSERT_EQ(logs()->segments.size(), 2u);
  EXPECT_EQ(logs()->segments[0].end, Offset(2));
  EXPECT_EQ(logs()->segments[0].replicas, (std::vector{NodeId(1), NodeId(2)}));
  EXPECT_EQ(logs()->last().leader, NodeId(2));
}

TEST_F(FailoverTest, ARestartedLeaderAsksForASealInsteadOfGoingOn) {
  ASSERT_EQ(puts(1, {"a", "b"}), Replies(2, "OK"));
  // The node restarts on the same disk, which still has its promise.
  ask_reborn(node(1).store, protocol::Verb::kPut, "c");
  EXPECT_EQ(logs()->segments.size(), 2u);
  EXPECT_EQ(logs()->segments[0].end, Offset(2));
  EXPECT_EQ(replies(), Replies(3, "OK"));
}

/// Otherwise a follower that lacks the last records would lack them until somebody uses the topic again.
TEST_F(FailoverTest, ARestartedLeaderAsksForASealThoughNobodyAsksIt) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  leader::LeaderOptions options{.self = NodeId(1), .monitor_interval = 100ms};
  broker::ShardDirectory directory;
  broker::Broker reborn(loop_, node(1).store, node(1).metadata, node(1).transport, directory, options);
  directory.shards = {{&loop_, &reborn}};
  reborn.start();
  settle_for(1s);
  reborn.stop(1s, [](const Status&) {});
  settle();
  ASSERT_EQ(logs()->segments.size(), 2u);
  EXPECT_EQ(logs()->segments[0].end, Offset(1));
}

TEST_F(FailoverTest, ALeaderWithoutAQuorumHandsOver) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  // Calls of the leader are lost, those of the other nodes are not.
  for (const std::uint64_t number : {2u, 3u}) network_.cut_from(NodeId(1), NodeId(number));
  client_ = std::make_shared<Client>();
  next_slot_ = 0;
  put(1, "logs", "unknown");
  settle_for(limits::kQuorumTimeout + 500ms);
  ASSERT_EQ(replies().size(), 1u);
  EXPECT_TRUE(replies()[0].starts_with("ERR ")) << replies()[0];
  ASSERT_EQ(logs()->segments.size(), 2u);
  EXPECT_EQ(logs()->last().leader, NodeId(2));
  EXPECT_EQ(puts(3, {"c"}), Replies(1, "OK"));
}

TEST_F(FailoverTest, ARestartedLeaderThatCannotOpenTheSegmentHandsOver) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  testing_fakes::FakeStore disk;  // the disk as the node finds it after a restart
  disk.refuse_opening(fail(ErrorCode::kIo, "the test says so"));
  ask_reborn(disk, protocol::Verb::kPut, "b");
  EXPECT_EQ(logs()->segments.size(), 2u);
  EXPECT_EQ(replies(), Replies(2, "OK"));
}

TEST_F(FailoverTest, ARestartedLeaderWhoseReplicaIsDamagedSaysNothingAboutTheTopic) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  testing_fakes::FakeStore disk;
  (void)disk.open_segment({logs()->id, SegmentId(0)}, Offset(0));
  disk.find({logs()->id, SegmentId(0)})->damage();
  ask_reborn(disk, protocol::Verb::kGet, {});
  EXPECT_EQ(replies().back(), "OK a") << "not EMPTY";
}

TEST_F(FailoverTest, ARecovererThatReachesNobodyHandsOver) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  for (const std::uint64_t number : {2u, 3u}) network_.cut_from(NodeId(1), NodeId(number));
  begin_seal(1);
  settle_for(10s);
  ASSERT_EQ(logs()->segments.size(), 2u);
  EXPECT_EQ(logs()->segments[0].end, Offset(1));
}

/// With two replicas the leader is never a quorum again, and no other node can find the end.
TEST_F(FailoverTest, ALeaderWhoseOnlyFollowerHasLostItsDiskFindsTheEndItself) {
  metadata::Command command;
  command.mutable_create_topic()->set_name("two");
  command.mutable_create_topic()->set_replicas(2);
  ASSERT_TRUE(cluster_.apply(command).status);
  const auto two = [this] { return cluster_.view()->find_partition("two"); };
  const std::uint64_t leader = two()->last().leader.value();
  const std::uint64_t follower = two()->last().replicas.back().value();
  client_ = std::make_shared<Client>();
  next_slot_ = 0;
  put(leader, "two", "a");
  settle();
  ASSERT_EQ(replies(), Replies(1, "OK"));
  network_.cut(NodeId(follower));
  metadata::Command down;
  down.mutable_set_node_state()->set_node_id(follower);
  down.mutable_set_node_state()->set_disk_id(metadata::uuid_bytes(Uuid(follower, follower)));
  down.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(metadata::NodeState::kDown));
  ASSERT_TRUE(cluster_.apply(down).status);
  metadata::Command replaced;
  replaced.mutable_upsert_node()->set_node_id(follower);
  replaced.mutable_upsert_node()->set_disk_id(metadata::uuid_bytes(Uuid(77, 77)));
  replaced.mutable_upsert_node()->set_raft_id(1077);
  ASSERT_TRUE(cluster_.apply(replaced).status);
  put(leader, "two", "of unknown fate");
  settle_for(limits::kQuorumTimeout + 500ms);
  ASSERT_GE(two()->segments.size(), 2u);
  EXPECT_GE(two()->segments[0].end, Offset(1));
  EXPECT_EQ(two()->segments[0].replicas, std::vector{NodeId(leader)});
}

/// A node that missed the seal and came back many segments later.
TEST_F(FailoverTest, AReplicaThatWasAwayIsCutAtTheEndHoweverOldTheSegmentIs) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  ASSERT_EQ(segment(3, *logs(), 0)->end(), Offset(1));
  const storage::SegmentKey first{logs()->id, SegmentId(0)};
  takeovers_[2].reset();
  for (int rolls = 0; rolls < 4; ++rolls) {
    metadata::Command roll;
    metadata::SealAndOpen& seal = *roll.mutable_seal_and_open();
    seal.set_topic_id(logs()->id.value());
    seal.set_segment_id(logs()->last().id.value());
    seal.set_epoch(logs()->last().epoch.value());
    seal.set_end(1);
    for (const std::uint64_t holder : {1, 2, 3}) seal.add_holders(holder);
    ASSERT_TRUE(cluster_.apply(roll).status);
  }
  storage::BatchBuilder builder;
  builder.add("beyond the end", 1);
  ASSERT_TRUE(node(3).store.find(first)->append(SharedBytes(builder.finish(Offset(1)))));
  settle();
  takeovers_[2] = std::make_unique<Failover>(loop_, node(3).transport, *views_[2], node(3).broker.replicas(), NodeId(3),
                                             [](std::string_view) { return true; });
  takeovers_[2]->start();
  settle();
  EXPECT_EQ(node(3).store.find(first)->end(), Offset(1));
}

TEST_F(FailoverTest, ALeaderWhoseDiskFailsHandsOver) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  segment(1, *logs(), 0)->poison();
  settle_for(500ms);
  ASSERT_EQ(logs()->segments.size(), 2u);
  EXPECT_EQ(logs()->segments[0].end, Offset(1));
  EXPECT_EQ(puts(1, {"b"}), Replies(1, "OK"));
}

TEST_F(FailoverTest, ARecovererWhoseOwnReplicaIsOfNoUseHandsOver) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  segment(2, *logs(), 0)->poison();
  begin_seal(2);
  settle_for(500ms);
  ASSERT_EQ(logs()->segments.size(), 2u);
  EXPECT_EQ(logs()->segments[0].end, Offset(1));
}

/// The recoverer has promised, but cannot copy the records that it lacks. The other two nodes are healthy.
TEST_F(FailoverTest, ARecovererWhoseDiskIsFullHandsOver) {
  ASSERT_EQ(puts(1, {"a"}), Replies(1, "OK"));
  segment(2, *logs(), 0)->refuse_appends(fail(ErrorCode::kDiskFull));
  ASSERT_EQ(puts(1, {"b"}), Replies(1, "OK"));
  begin_seal(2);
  settle_for(10s);
  ASSERT_EQ(logs()->segments.size(), 2u);
  EXPECT_EQ(logs()->segments[0].end, Offset(2));
}

TEST_F(FailoverTest, ARecovererWhoseSourceIsGoneStartsAnew) {
  // Node 3 lags and must find the end. Node 2 has all records, but is lost before node 3 could copy them.
  network_.cut(NodeId(3));
  ASSERT_EQ(puts(1, {"a", "b"}), Replies(2, "OK"));
  network_.heal(NodeId(3));
  network_.lose_next_reply(NodeId(2));
  network_.cut(NodeId(1));
  begin_seal(3);
  settle_for(4s);
  ASSERT_EQ(logs()->segments.size(), 2u);
  EXPECT_EQ(logs()->segments[0].end, Offset(2));
}

}  // namespace
}  // namespace walrus::controller
