// The end of a segment whose leader is lost, found among its replicas.

#include "replication/segment_recovery.h"

#include <gtest/gtest.h>

#include "base/limits.h"
#include "io/sim/sim_loop.h"
#include "tests/fakes/fake_store.h"
#include "tests/fakes/fake_transport.h"

namespace walrus::replication {
namespace {

using namespace std::chrono_literals;

constexpr storage::SegmentKey kKey{PartitionId(7), SegmentId(0)};

class SegmentRecoveryTest : public testing::Test {
 protected:
  struct Node {
    Node(io::SimWorld& world, testing_fakes::FakeNetwork& network, std::uint64_t number)
        : id(number),
          loop(world.make_loop("node")),
          transport(network, id, loop),
          table(store, [](storage::SegmentKey, Epoch) {}) {
      transport.set_handler([this](NodeId, io::Message message, io::Reply reply) { table.handle(message, reply); });
    }
    NodeId id;
    io::SimLoop& loop;
    testing_fakes::FakeStore store;
    testing_fakes::FakeTransport transport;
    ReplicaTable table;
  };

  SegmentRecoveryTest() {
    for (std::uint64_t i = 1; i <= 3; ++i) nodes_.push_back(std::make_unique<Node>(world_, network_, i));
  }

  Node& node(std::size_t number) { return *nodes_[number - 1]; }
  testing_fakes::FakeSegment& segment(std::size_t number) { return *node(number).store.find(kKey); }
  /// Stores the first `records` records of the segment durably on node `number`, each in its own batch.
  void hold(std::size_t number, int records) {
    storage::Segment* own = *node(number).store.open_segment(kKey, Offset(0));
    for (int i = 0; i < records; ++i) {
      storage::BatchBuilder builder;
      builder.add("record " + std::to_string(i), 1);
      ASSERT_TRUE(own->append(SharedBytes(builder.finish(own->end()))));
    }
    segment(number).sync();
  }
  std::shared_ptr<SegmentRecovery> recover(std::size_t at, Epoch seal_epoch,
                                           std::vector<NodeId> replicas = {NodeId(1), NodeId(2), NodeId(3)},
                                           std::vector<NodeId> gone = {}, bool lose_data = false) {
    auto recovery = std::make_shared<SegmentRecovery>(
        node(at).loop, node(at).transport, node(at).table,
        RecoveryOptions{.key = kKey,
                        .base = Offset(0),
                        .seal_epoch = seal_epoch,
                        .replicas = std::move(replicas),
                        .self = node(at).id,
                        .gone = std::move(gone),
                        .lose_data = lose_data,
                        .down = down_},
        [this](Result<RecoveredEnd> result) { results_.push_back(std::move(result)); });
    recovery->start();
    return recovery;
  }
  void settle() {
    for (int round = 0; round < 20; ++round) {
      world_.run_ready();
      for (auto& each : nodes_) each->store.sync();
    }
    world_.run_ready();
  }

  /// Each round is long enough for a retry.
  void go_on(int rounds) {
    for (int i = 0; i < rounds; ++i) {
      world_.run_for(90ms);
      settle();
    }
  }

  io::SimWorld world_{20261121};
  testing_fakes::FakeNetwork network_;
  std::vector<NodeId> down_;
  std::vector<Result<RecoveredEnd>> results_;
  std::vector<std::unique_ptr<Node>> nodes_;
};

TEST_F(SegmentRecoveryTest, AReplicaThatIsDownIsAskedOnlyIfTheOthersDoNotSuffice) {
  hold(1, 5);
  hold(2, 3);
  hold(3, 3);
  down_ = {NodeId(1)};
  const auto first = recover(2, Epoch(7));
  go_on(1);
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_EQ(results_[0]->end, Offset(3));

  const auto second = recover(2, Epoch(8), {NodeId(1), NodeId(2), NodeId(3)}, {NodeId(3)});
  go_on(5);
  ASSERT_EQ(results_.size(), 2U);
  EXPECT_EQ(results_[1]->end, Offset(5));
}

TEST_F(SegmentRecoveryTest, TheEndIsTheLargestDurableEndOfTheAnswers) {
  network_.cut(NodeId(1));
  hold(2, 3);
  hold(3, 8);
  const auto recovery = recover(2, Epoch(9));
  settle();
  ASSERT_EQ(results_.size(), 1u);
  ASSERT_TRUE(results_[0]) << results_[0].error().message();
  EXPECT_EQ(results_[0]->end, Offset(8));
  EXPECT_EQ(results_[0]->holders, (std::vector<NodeId>{NodeId(2), NodeId(3)}));
  EXPECT_EQ(segment(2).hash(), segment(3).hash());
  EXPECT_EQ(results_[0]->hash, segment(3).hash());
  EXPECT_EQ(segment(2).promised(), Epoch(9));
}

TEST_F(SegmentRecoveryTest, WithoutSpaceForACopyItDropsOnlyWhatNoQuorumHad) {
  hold(1, 8);
  hold(2, 5);
  hold(3, 5);
  segment(2).refuse_appends(fail(ErrorCode::kDiskFull));
  const auto recovery = recover(2, Epoch(9));
  settle();
  ASSERT_EQ(results_.size(), 1u);
  ASSERT_TRUE(results_[0]) << results_[0].error().message();
  EXPECT_EQ(results_[0]->end, Offset(5));
}

TEST_F(SegmentRecoveryTest, WithoutSpaceForACopyOfWhatAQuorumHadItFails) {
  hold(1, 8);
  hold(2, 5);
  hold(3, 8);
  segment(2).refuse_appends(fail(ErrorCode::kDiskFull));
  const auto recovery = recover(2, Epoch(9));
  settle();
  ASSERT_EQ(results_.size(), 1u);
  ASSERT_FALSE(results_[0]);
  EXPECT_EQ(results_[0].error().code, ErrorCode::kDiskFull);
}

TEST_F(SegmentRecoveryTest, TheOthersAreBroughtToTheEndWhenTheRecovererHasMost) {
  network_.cut(NodeId(1));
  hold(2, 8);
  hold(3, 0);
  const auto recovery = recover(2, Epoch(9));
  settle();
  ASSERT_EQ(results_.size(), 1u);
  ASSERT_TRUE(results_[0]);
  EXPECT_EQ(segment(3).end(), Offset(8));
  EXPECT_EQ(segment(3).hash(), segment(2).hash());
}

TEST_F(SegmentRecoveryTest, OneAnswerOfThreeIsNotEnough) {
  network_.cut(NodeId(1));
  network_.cut(NodeId(3));
  hold(2, 8);
  const auto recovery = recover(2, Epoch(9));
  settle();
  world_.run_for(SegmentRecovery::kTimeout - 1s);
  EXPECT_TRUE(results_.empty());
  network_.heal(NodeId(3));
  go_on(10);
  ASSERT_EQ(results_.size(), 1u) << "and then it goes on by itself";
  EXPECT_TRUE(results_[0]);
}

TEST_F(SegmentRecoveryTest, AnAttemptWithoutEnoughAnswersEndsAfterItsTimeout) {
  network_.cut(NodeId(1));
  network_.cut(NodeId(3));
  hold(2, 8);
  const auto recovery = recover(2, Epoch(9));
  settle();
  world_.run_for(SegmentRecovery::kTimeout + 10ms);
  ASSERT_EQ(results_.size(), 1u);
  EXPECT_EQ(results_[0].error().code, ErrorCode::kTimedOut);
}

TEST_F(SegmentRecoveryTest, DoesNotWaitForAReplicaWhoseDiskIsGoneForGood) {
  network_.cut(NodeId(1));
  hold(2, 8);
  const auto recovery = recover(2, Epoch(9), {NodeId(1), NodeId(2)}, {NodeId(1)});
  settle();
  ASSERT_EQ(results_.size(), 1u) << "of two replicas each has all that was acknowledged";
  ASSERT_TRUE(results_[0]) << results_[0].error().message();
  EXPECT_EQ(results_[0]->end, Offset(8));
  EXPECT_EQ(results_[0]->holders, (std::vector<NodeId>{NodeId(2)}));
}

TEST_F(SegmentRecoveryTest, WithTwoOfThreeReplicasGoneThereIsNoEnd) {
  hold(2, 8);
  const auto recovery = recover(2, Epoch(9), {NodeId(1), NodeId(2), NodeId(3)}, {NodeId(1), NodeId(3)});
  settle();
  world_.run_for(SegmentRecovery::kTimeout + 10ms);
  ASSERT_EQ(results_.size(), 1u);
  EXPECT_FALSE(results_[0]) << "they may have acknowledged what this one never had";
}

TEST_F(SegmentRecoveryTest, ARecovererThatCannotMakeItsOwnPromiseDurableFails) {
  hold(1, 8);
  hold(2, 8);
  hold(3, 8);
  const auto recovery = recover(2, Epoch(9));
  for (int i = 0; i < 40; ++i) {
    world_.run_for(100ms);
    for (const std::size_t number : {1u, 3u}) node(number).store.sync();  // the log of node 2 hangs
  }
  ASSERT_EQ(results_.size(), 1u);
  EXPECT_EQ(results_[0].error().code, ErrorCode::kPoisoned);
}

TEST_F(SegmentRecoveryTest, DamagedCopiesCountOnlyWhenDataMayBeLostAndThenAllOfThem) {
  hold(1, 3);
  hold(2, 5);
  hold(3, 4);
  segment(1).damage();
  segment(3).damage();
  const auto careful = recover(2, Epoch(9));
  settle();
  world_.run_for(SegmentRecovery::kTimeout + 10ms);
  ASSERT_EQ(results_.size(), 1u);
  EXPECT_EQ(results_[0].error().code, ErrorCode::kTimedOut);

  network_.cut(NodeId(3));
  const auto bold = recover(2, Epoch(10), {NodeId(1), NodeId(2), NodeId(3)}, {}, true);
  settle();
  world_.run_for(1s);
  settle();
  EXPECT_EQ(results_.size(), 1u) << "node 3 may have what node 1 has lost";
  network_.heal(NodeId(3));
  go_on(20);
  ASSERT_EQ(results_.size(), 2u);
  ASSERT_TRUE(results_[1]) << results_[1].error().message();
  EXPECT_EQ(results_[1]->end, Offset(5));
}

TEST_F(SegmentRecoveryTest, WhenDataMayBeLostAllAreAskedEvenAfterADamagedCopyWasMovedAway) {
  hold(1, 0);  // an earlier attempt has moved the damaged copy away
  hold(2, 1);
  hold(3, 2);
  network_.cut(NodeId(3));
  const auto bold = recover(1, Epoch(9), {NodeId(1), NodeId(2), NodeId(3)}, {}, true);
  settle();
  world_.run_for(1s);
  settle();
  EXPECT_TRUE(results_.empty()) << "node 3 may have what node 1 has lost";
  network_.heal(NodeId(3));
  go_on(20);
  ASSERT_EQ(results_.size(), 1u);
  ASSERT_TRUE(results_[0]) << results_[0].error().message();
  EXPECT_EQ(results_[0]->end, Offset(2));
}

TEST_F(SegmentRecoveryTest, OneOfTwoReplicasIsEnoughIfTheOtherCannotBeOpened) {
  hold(2, 3);
  node(1).store.refuse_opening(fail(ErrorCode::kCorrupt, "the test says so"));
  const auto recovery = recover(2, Epoch(9), {NodeId(1), NodeId(2)});
  settle();
  world_.run_for(1s);
  ASSERT_EQ(results_.size(), 1u);
  ASSERT_TRUE(results_[0]) << results_[0].error().message();
  EXPECT_EQ(results_[0]->holders, std::vector<NodeId>{NodeId(2)});
}

TEST_F(SegmentRecoveryTest, ALoneDamagedCopyEndsAtTheDamageWhenDataMayBeLost) {
  hold(2, 5);
  segment(2).damage();
  const auto careful = recover(2, Epoch(9), {NodeId(2)});
  settle();
  ASSERT_EQ(results_.size(), 1u);
  EXPECT_FALSE(results_[0]);
  const auto bold = recover(2, Epoch(10), {NodeId(2)}, {}, true);
  settle();
  ASSERT_EQ(results_.size(), 2u);
  ASSERT_TRUE(results_[1]) << results_[1].error().message();
  EXPECT_EQ(results_[1]->end, Offset(5));
}

TEST_F(SegmentRecoveryTest, AnEmptySegmentEndsWhereItBegins) {
  const auto recovery = recover(3, Epoch(9));
  settle();
  ASSERT_EQ(results_.size(), 1u);
  ASSERT_TRUE(results_[0]);
  EXPECT_EQ(results_[0]->end, Offset(0));
}

TEST_F(SegmentRecoveryTest, TheRecovererWithTheHigherFenceWins) {
  hold(1, 2);
  hold(2, 5);
  hold(3, 5);
  const auto first = recover(2, Epoch(9));
  const auto second = recover(3, Epoch(11));
  settle();
  world_.run_for(2s);
  settle();
  std::size_t ended = 0;
  for (const auto& result : results_) {
    if (result) {
      EXPECT_EQ(result->end, Offset(5)) << "both ends contain every acknowledged record";
      ++ended;
    } else {
      EXPECT_EQ(result.error().code, ErrorCode::kFenced);
    }
  }
  EXPECT_GE(ended, 1u);
}

TEST_F(SegmentRecoveryTest, AStoppedRecoveryNeverCallsBack) {
  const auto recovery = recover(2, Epoch(9));
  recovery->stop();
  settle();
  EXPECT_TRUE(results_.empty());
}

}  // namespace
}  // namespace walrus::replication
