// Copies of sealed segments: made where they are missing, checked before they count, and dropped where others have
// taken their place.
#include "controller/repair/repair.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "replication/segment_copier.h"
#include "tests/unit/controller/repair_fixture.h"

namespace walrus::controller {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::UnorderedElementsAre;

TEST_F(RepairTest, NothingIsLeftOverOfACopyThatIsListed) {
  seal(3, {1, 2});
  worker(3).repair.start();
  run_for(20s);
  EXPECT_THAT(holders(), UnorderedElementsAre(1, 2, 3));
  EXPECT_THAT(worker(3).left_over, testing::IsEmpty());
}

TEST_F(RepairTest, ACopyThatWasListedAndGivenUpWithinOneViewIsLeftOver) {
  seal(3, {1, 2});
  worker(3).repair.start();
  worker(3).metadata.overtake_next([this] { worker(3).metadata.hold_back(true); });
  run_for(20s);
  EXPECT_THAT(holders(), UnorderedElementsAre(1, 2, 3));
  EXPECT_THAT(worker(3).left_over, testing::Contains(logs()->id));
}

TEST_F(RepairTest, AReplicaThatLaggedAtTheSealIsCompletedAndListed) {
  seal(3, {1, 2});
  write(3, 3);
  start_repair();
  run_for(1s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3));
  EXPECT_EQ(copy(3)->end(), Offset(8));
  EXPECT_EQ(copy(3)->hash(), copy(1)->hash());
  EXPECT_TRUE(copy(3)->sealed());
  EXPECT_EQ(worker(3).counters.copies_made, 1u);
  EXPECT_EQ(worker(4).counters.copies_made, 0u) << "nobody else felt called";
}

TEST_F(RepairTest, OnlyWhatWasCopiedIsReadBack) {
  seal(3, {1, 2});
  write(3, 3);
  const std::uint64_t kept = copy(3)->bytes();
  start_repair();
  run_for(1s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3));
  EXPECT_EQ(copy(3)->bytes_read(), copy(3)->bytes() - kept);
}

TEST_F(RepairTest, AllIsReadBackIfAnotherCopyIsAboutToBeDeleted) {
  seal(3, {1, 2});
  write(3, 3);
  drain(2);
  start_repair();
  run_for(2s);
  EXPECT_THAT(holders(), ElementsAre(1, 3, 4));
  EXPECT_GE(copy(3)->bytes_read(), copy(3)->bytes());
}

TEST_F(RepairTest, WhatAReplicaHasBeyondTheEndIsCut) {
  seal(3, {1, 2});
  write(3, 12);
  start_repair();
  run_for(1s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3));
  EXPECT_EQ(copy(3)->end(), Offset(8));
  EXPECT_EQ(worker(3).counters.copied_bytes, 0u);
}

TEST_F(RepairTest, AReplicaWithOtherContentIsSetAsideAndMadeAnew) {
  seal(3, {1, 2});
  write(3, 8, "not it ");
  start_repair();
  run_for(1s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3));
  EXPECT_EQ(copy(3)->hash(), copy(1)->hash());
}

TEST_F(RepairTest, ACopyThatIsSetAsideWhileItIsMadeIsMadeAnew) {
  seal(3, {1, 2});
  start_repair();
  const auto fetched = [&] { return copy(3) != nullptr && copy(3)->end() == Offset(8); };
  for (int i = 0; i < 100 && !fetched(); ++i) {
    node(3).store.sync();
    world_.run_for(50ms);
  }
  ASSERT_TRUE(fetched());
  ASSERT_LT(copy(3)->durable_end(), Offset(8));
  node(3).broker.replicas().forget({logs()->id, SegmentId(0)});
  ASSERT_TRUE(node(3).store.set_aside({logs()->id, SegmentId(0)}, Offset(0)));
  run_for(1s);
  EXPECT_THAT(holders(), UnorderedElementsAre(1, 2, 3));
}

TEST_F(RepairTest, ADrainingNodesCopiesAreMadeElsewhereAndThenItHoldsNothing) {
  seal(3, {1, 2, 3});
  start_repair();
  run_for(1s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3)) << "nothing is missing";
  drain(3);
  run_for(2s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 4));
  EXPECT_EQ(copy(4)->hash(), copy(1)->hash());
}

TEST_F(RepairTest, ALoneCopyOnADrainingNodeMovesToo) {
  seal(1, {1});
  drain(1);
  start_repair();
  run_for(2s);
  EXPECT_THAT(holders(), ElementsAre(2));
}

TEST_F(RepairTest, ANodeThatIsDownIsWaitedForAWhile) {
  seal(3, {1, 2, 3});
  start_repair();
  kill(3);
  run_for(29s);
  EXPECT_EQ(cluster_.view()->find_node(NodeId(3))->state, metadata::NodeState::kDown);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3));
  run_for(5s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 4));
  network_.heal(NodeId(3));
  alive_.insert(3);
  run_for(40s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 4)) << "it comes back too late";
}

TEST_F(RepairTest, ANodeThatIsDownKeepsItsCopiesWhenNobodyCanTakeItsPlace) {
  seal(3, {1, 2, 3});
  start_repair();
  for (const std::uint64_t number : {4u, 5u}) kill(number);
  run_for(40s);
  kill(3);
  run_for(40s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3)) << "it may come back with all it has";
}

TEST_F(RepairTest, ADrainDoesNotWaitForAHolderThatIsDown) {
  seal(3, {1, 2, 3});
  start_repair();
  kill(5);
  run_for(40s);
  kill(3);
  run_for(10s);
  drain(1);
  run_for(40s);
  EXPECT_THAT(holders(), UnorderedElementsAre(2, 3, 4));
}

TEST_F(RepairTest, ACopyThatTheDiskDoesNotTakeIsTriedAgainAfterAWhile) {
  seal(3, {1, 2});
  start_repair();
  const auto fetched = [&] { return copy(3) != nullptr && copy(3)->end() == Offset(8); };
  for (int i = 0; i < 100 && !fetched(); ++i) {
    node(3).store.sync();
    world_.run_for(50ms);
  }
  ASSERT_TRUE(fetched());
  copy(3)->poison();
  world_.run_for(100ms);
  EXPECT_EQ(worker(3).counters.copies_failed, 1u);
  EXPECT_EQ(copy(3), nullptr) << "half a copy is of no use to anybody";
  run_for(limits::kRepairRetryDelay + 1s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3));
}

TEST_F(RepairTest, ACopyThatMayBeListedYetStaysUntilThatIsKnown) {
  seal(3, {1, 2});
  for (std::uint64_t number = 3; number <= 5; ++number) {
    worker(number).metadata.fail_proposals(Error{ErrorCode::kOutcomeUnknown, "the test says so"});
  }
  start_repair();
  run_for(10s);
  ASSERT_NE(copy(3), nullptr);
  EXPECT_EQ(copy(3)->end(), Offset(8));
  EXPECT_EQ(worker(3).counters.copies_failed, 0u);
  EXPECT_THAT(holders(), ElementsAre(1, 2));
  worker(3).metadata.fail_proposals({});
  run_for(2s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3));
  EXPECT_EQ(worker(3).counters.copies_made, 1u);
}

TEST_F(RepairTest, WithTooFewNodesNothingIsDropped) {
  seal(3, {1, 2, 3});
  start_repair();
  for (const std::uint64_t number : {2u, 3u, 4u, 5u}) kill(number);
  run_for(60s);
  EXPECT_THAT(holders(), testing::Contains(1));
  EXPECT_EQ(cluster_.view()->lost_segments(), 0u);
}

/// Each call is answered after 20 s, unless its timeout is shorter.
class SlowTransport : public testing_fakes::FakeTransport {
 public:
  SlowTransport(testing_fakes::FakeNetwork& network, io::Loop& loop)
      : FakeTransport(network, NodeId(9), loop), loop_(loop) {}

  void call(NodeId to, io::Message message, io::Duration timeout, io::Reply reply) override {
    timer_ = loop_.after(std::min<io::Duration>(timeout, 20s),
                         [=, this, message = std::move(message), reply = std::move(reply)]() mutable {
                           if (timeout < 20s) return reply(fail(ErrorCode::kOutcomeUnknown, "no reply in time"));
                           FakeTransport::call(to, std::move(message), timeout, std::move(reply));
                         });
  }

 private:
  io::Loop& loop_;
  io::Timer timer_;
};

TEST_F(RepairTest, HoldersThatAreAllSlowGetMoreTime) {
  seal(3, {1, 2});
  SlowTransport transport(network_, loop_);
  const metadata::SegmentInfo sealed = logs()->segments[0];
  std::optional<Status> outcome;
  replication::SegmentCopier copier(
      {.loop = loop_, .transport = transport, .store = node(3).store, .replicas = node(3).broker.replicas()},
      {.segment = {.key = {logs()->id, sealed.id}, .base = sealed.base, .end = sealed.end, .hash = sealed.hash},
       .next_epoch = logs()->last().opened(),
       .sources = sealed.replicas},
      [&](const Status& status) { outcome = status; });
  copier.start();
  run_for(2 * limits::kCallTimeout + 21s);
  ASSERT_TRUE(outcome && *outcome);
  EXPECT_EQ(copy(3)->hash(), copy(1)->hash());
}

TEST_F(RepairTest, ASourceThatRotsIsLeftForAnother) {
  seal(3, {1, 2});
  copy(2)->rot(5);  // the copy that node 3 asks for first
  start_repair();
  run_for(1s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3));
  EXPECT_EQ(copy(3)->hash(), copy(1)->hash());
}

TEST_F(RepairTest, ASourceWithOtherContentIsFoundOutAtTheEnd) {
  seal(3, {1, 2});
  ASSERT_TRUE(node(2).store.remove({logs()->id, SegmentId(0)}));
  write(2, 8, "not it ");
  start_repair();
  run_for(2s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 3));
  EXPECT_EQ(copy(3)->hash(), logs()->segments[0].hash);
}

TEST_F(RepairTest, WhenAllSourcesAreDamagedNothingIsCalledACopy) {
  seal(3, {1, 2});
  copy(1)->rot(0);
  copy(2)->rot(7);
  start_repair();
  run_for(20s);
  EXPECT_THAT(holders(), ElementsAre(1, 2));
  EXPECT_GE(worker(3).counters.copies_failed, 2u) << "it tries again, though";
}

TEST_F(RepairTest, TheNextInLineTakesOverFromOneThatCannot) {
  seal(3, {1, 2});
  write(3, 0);
  copy(3)->refuse_appends(fail(ErrorCode::kDiskFull));
  start_repair();
  run_for(50s);
  EXPECT_THAT(holders(), ElementsAre(1, 2));
  run_for(15s);
  EXPECT_THAT(holders(), ElementsAre(1, 2, 4));
}

TEST_F(RepairTest, ASegmentThatIsDeletedWhileItsCopyIsMissingTakesNobodysPlaceInTheSecondLine) {
  const auto seal_with_a_full_disk = [this] {
    seal(3, {1, 2});
    write(3, 0);
    copy(3)->refuse_appends(fail(ErrorCode::kDiskFull));
  };
  seal_with_a_full_disk();
  start_repair();
  run_for(1s);
  metadata::Command command;
  command.mutable_delete_topic()->set_topic_id(logs()->id.value());
  ASSERT_TRUE(cluster_.apply(command).status);
  seal_with_a_full_disk();
  run_for(130s);  // until the first topic's repair is forgotten, and the next node in line has had its turn
  EXPECT_THAT(holders(), ElementsAre(1, 2, 4));
}

TEST_F(RepairTest, LostHoldersAreReportedAndNothingIsInvented) {
  seal(2, {1, 2});
  wipe(1);
  wipe(2);
  EXPECT_TRUE(logs()->segments[0].lost());
  write(3, 5);  // a partial copy does not count
  start_repair();
  run_for(10s);
  EXPECT_THAT(holders(), ElementsAre());
  EXPECT_EQ(cluster_.view()->lost_segments(), 1u);
}

TEST_F(RepairTest, AReplicaThatTurnsOutToBeWholeSavesALostSegment) {
  seal(2, {1, 2});
  write(5, 8);  // the segment was durable on node 5, but nobody had heard of that
  wipe(1);
  wipe(2);
  start_repair();
  run_for(10s);
  EXPECT_EQ(cluster_.view()->lost_segments(), 0u);
  EXPECT_THAT(holders(), testing::SizeIs(2)) << "and it is copied from there";
  EXPECT_THAT(holders(), testing::Contains(5));
}

}  // namespace
}  // namespace walrus::controller
