// Ways in which transactions have gone wrong in Kafka and in systems like it, and random runs.

#include <gmock/gmock.h>

#include "kafka_protocol/groups.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "tests/sim/chaos.h"
#include "tests/sim/transactions/story.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

constexpr KafkaError kOk = KafkaError::kNone;

// Requests that come late.

TEST_P(TransactionStory, ADelayedCommitOrAbortDoesNotEndTheNextTransaction) {
  for (const bool commit : {true, false}) {
    ASSERT_EQ(write(), kOk);
    const auto delayed = bed_.await(client_.delay(producer_.end_request(commit)));
    ASSERT_EQ(step(producer_.end(commit)), kOk);
    ASSERT_EQ(write(), kOk);
    EXPECT_NE(step(client_.deliver(delayed)), kOk);
    ASSERT_EQ(step(producer_.end(!commit)), kOk);
  }
  EXPECT_THAT(committed(), SizeIs(2));
}

TEST_P(TransactionStory, ADelayedAddBeginsNoTransaction) {
  const KafkaRequest add = is_v1() ? producer_.add_request(kInputTopic) : producer_.produce_request(kInputTopic);
  const auto delayed = bed_.await(client_.delay(add));
  ASSERT_EQ(step(client_.call(add)), kOk);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  step(client_.deliver(delayed));
  EXPECT_EQ(state()->open(), nullptr);
}

TEST_P(TransactionStory, ANodesOwnDelayedProposalsChangeNothing) {
  hold_next(Change::kAdd);
  ASSERT_EQ(write(), kOk);
  hold_next(Change::kEnd);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  step(execute(held_.at(0)));
  EXPECT_EQ(state()->open(), nullptr);
  ASSERT_EQ(write(), kOk);
  step(execute(held_.at(1)));
  ASSERT_EQ(step(producer_.end(false)), kOk);
  EXPECT_THAT(committed(), ElementsAre(0));
}

TEST_P(TransactionStory, ABatchThatArrivesAfterTheAbortHoldsNoReaderBack) {
  ASSERT_EQ(write(), kOk);
  const KafkaRequest late = producer_.produce_request(kInputTopic);
  const NodeId stale = other_than(leader());
  cluster_.node(stale)->freeze_view(300ms);  // so that the batch gets as far as the leader
  client_.use(leader());
  ASSERT_EQ(step(producer_.end(false)), kOk);
  until_finished();
  client_.use(stale);
  EXPECT_EQ(step(client_.call(late)), is_v1() ? KafkaError::kInvalidTxnState : KafkaError::kInvalidProducerEpoch);
  EXPECT_EQ(last_stable(), 2);
  EXPECT_THAT(committed(), IsEmpty());
}

TEST_P(TransactionStory, AMarkerIsNotRepeatedInTheNextTransaction) {
  hold_next(Change::kMarked);
  ASSERT_EQ(write(), kOk);
  ASSERT_EQ(step(producer_.end(false)), kOk);
  ASSERT_EQ(write(), kOk);
  bed_.until([this] { return state()->unfinished.size() == 1; }, "the second report of the marker");
  step(execute(held_.at(0)));
  EXPECT_EQ(last_stable(), 2);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  EXPECT_THAT(committed(), ElementsAre(2));
}

// Producers.

class LastEpochStory : public TransactionStory {
 protected:
  void SetUp() override {
    TransactionStory::SetUp();
    while (const std::uint64_t left = kMaxProducerEpoch - 2U - state()->producer.epoch) {
      metadata::Command command;
      for (std::uint64_t i = 0; i < std::min(left, kIdsOfACommand); ++i) {
        Change& change = *command.mutable_change_transactions()->add_changes();
        change.mutable_producer()->set_transactional_id("id");
        change.mutable_init();
      }
      bed_.await(execute(command));
      ASSERT_EQ(bed_.violation(), "");
    }
    ASSERT_EQ(bed_.await(producer_.init()), kOk);
    ASSERT_EQ(producer_.identity().second, kMaxProducerEpoch - 1);
  }
};

TEST_P(LastEpochStory, TheRequestThatOverflowsItAndItsRetryGetTheSameNewProducerId) {
  const auto before = producer_.identity();
  ASSERT_EQ(write(), kOk);
  const KafkaRequest raise = is_v1() ? producer_.init_request(true) : producer_.end_request(true);
  ASSERT_EQ(step(client_.call(raise)), kOk);
  const auto after = producer_.identity();
  EXPECT_NE(after.first, before.first);
  EXPECT_EQ(after.second, 0);
  ASSERT_EQ(step(client_.call(raise)), kOk);
  EXPECT_EQ(producer_.identity(), after);
  transact(true);
  EXPECT_THAT(committed(), SizeIs(is_v1() ? 1 : 2));
}

TEST_P(TransactionStory, TheSecondBatchDoesNotOvertakeAFirstOneThatFailedToRegister) {
  const NodeId stale = other_than(leader());
  cluster_.node(stale)->freeze_view(100ms);  // in v1 the node then needs a barrier, as in v2 it needs an Add
  client_.use(leader());
  ASSERT_EQ(step(producer_.add(kInputTopic)), kOk);
  cluster_.node(stale)->intercept_proposals(
      [first = true](const auto&) mutable { return std::exchange(first, false); });
  client_.use(stale);
  ASSERT_EQ(step(producer_.write_two(kInputTopic)), kOk);
  EXPECT_EQ(producer_.last_offset(), 1);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  EXPECT_THAT(committed(), ElementsAre(0, 1));
}

TEST_P(TransactionStory, NodesThatDieBetweenTwoAddsForgetNeither) {
  bed_.create_topic("second", false);
  ASSERT_EQ(write(), kOk);
  ASSERT_EQ(bed_.violation(), "");
  for (const NodeId node : cluster_.ids()) cluster_.cut_power(node, io::CrashModel::kLoseUnsynced);
  for (const NodeId node : cluster_.ids()) cluster_.restart(node);
  EXPECT_EQ(bed_.await(reader_.find_end(Isolation::kReadCommitted)), 0);
  ASSERT_EQ(write("second"), kOk);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  EXPECT_THAT(committed(), ElementsAre(0));
  EXPECT_THAT(committed("second"), ElementsAre(0));
}

TEST_P(TransactionStory, ADecidedTransactionBlocksNobodyAndFinishesWhenItsTopicIsDeleted) {
  bed_.create_topic("second", false);
  intercept([](const metadata::Command& command) { return has_change(command, Change::kMarked); });
  ASSERT_EQ(write("second"), kOk);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  ASSERT_EQ(step(successor_.init()), kOk);
  ASSERT_EQ(step(successor_.write(kInputTopic)), kOk);
  EXPECT_THAT(state()->unfinished, SizeIs(2));
  metadata::Command command;
  command.mutable_delete_topic()->set_topic_id(bed_.partition("second")->id.value());
  step(execute(command));
  bed_.topics.erase("second");
  EXPECT_THAT(state()->unfinished, SizeIs(1));
  intercept({});
  ASSERT_EQ(step(successor_.end(true)), kOk);
  EXPECT_THAT(committed(), ElementsAre(0));
}

TEST_P(TransactionStory, AFencedProducerIsRefusedWithoutAnOffset) {
  ASSERT_EQ(write(), kOk);
  ASSERT_EQ(step(successor_.init()), kOk);
  until_finished();
  EXPECT_EQ(step(producer_.write(kInputTopic)), KafkaError::kInvalidProducerEpoch);  // which checks the offset
  EXPECT_EQ(step(producer_.end(true)), KafkaError::kProducerFenced);
  EXPECT_THAT(committed(), IsEmpty());
}

// Readers.

TEST_P(TransactionStory, TheLastStableOffsetIsExactlyTheFirstOfTheOldestOpenTransaction) {
  TransactionalProducer other(cluster_, bed_.ledger, "other", protocol());
  ASSERT_EQ(bed_.await(other.init()), kOk);
  ASSERT_EQ(bed_.await(client_.call(producer_.plain_request(kInputTopic))), kOk);
  ASSERT_EQ(write(), kOk);
  ASSERT_EQ(step(other.write(kInputTopic)), kOk);
  EXPECT_EQ(last_stable(), 1);
  step(reader_.fetch());
  EXPECT_EQ(reader_.position(), 1);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  EXPECT_EQ(last_stable(), 2);
  ASSERT_EQ(step(other.end(true)), kOk);
}

TEST_P(TransactionStory, AResponseHasOnlyTheAbortedRangesOfItsOwnBatches) {
  for (const bool commit : {false, true, false}) transact(commit);
  until_finished();
  ASSERT_EQ(last_stable(), 6);
  std::vector<std::size_t> ranges(6);
  for (std::size_t& count : ranges) count = step(reader_.fetch(1, 5000));
  EXPECT_THAT(ranges, ElementsAre(1, 1, 0, 0, 1, 1));
}

TEST_P(TransactionStory, AReaderThatWaitsAtAnIdleLogGetsTheCommit) {
  ASSERT_EQ(write(), kOk);
  io::RunningFlow waiting;
  waiting.start([](CommittedReader& reader) -> io::Flow<> {
    while (reader.records().empty()) co_await reader.fetch(1000, 30'000);
  }(reader_));
  cluster_.world().run_for(100ms);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  EXPECT_TRUE(cluster_.world().run_until([&] { return !waiting.in_flight(); }, 3s));
}

TEST_P(TransactionStory, ReadersAdvanceWhenTheirByteLimitHoldsOnlyAbortedRecords) {
  ASSERT_EQ(step(producer_.write_two(kInputTopic)), kOk);
  ASSERT_EQ(step(producer_.end(false)), kOk);
  ASSERT_EQ(transact(true), 3);
  until_finished();
  ASSERT_EQ(last_stable(), 5);
  CommittedReader text(cluster_, bed_.ledger, kInputTopic);
  for (int batch = 0; batch < 4; ++batch) {
    step(reader_.fetch(1, 5000));
    bed_.await(text.fetch_text(1));
  }
  EXPECT_THAT(reader_.records(), SizeIs(1));
  EXPECT_EQ(text.records(), reader_.records());
}

TEST_P(TransactionStory, AbortedRangesThatHaveMovedIntoAMarkerAreStillFound) {
  for (std::size_t i = 0; i < sealed::kAbortIndexFanout; ++i) {
    ASSERT_EQ(bed_.await(producer_.write(kInputTopic)), kOk);
    ASSERT_EQ(bed_.await(producer_.end(false)), kOk);
  }
  until_finished();
  transact(false);
  until_finished();
  EXPECT_TRUE(bed_.has_abort_tree(kInputTopic));
  const std::int64_t offset = transact(true);
  EXPECT_THAT(committed(), ElementsAre(offset));
}

// Offsets.

/// Waits until earlier members, which do not join again, are removed.
io::Flow<GroupMember> join_group(KafkaClient& client) {
  GroupMember member;
  const kafka::JoinGroupRequest join{.group = "id",
                                     .session_timeout_ms = 600'000,
                                     .rebalance_timeout_ms = 500,
                                     .protocol_type = "test",
                                     .protocols = {{.name = "any"}}};
  KafkaRequest request = kafka_request<kafka::JoinGroupResponse>(11, 2, join, [&](const auto& response) {
    member = {std::string(response.member), response.generation};
    return response.error;
  });
  request.group = "id";
  EXPECT_EQ(co_await client.call(request), kOk);
  const kafka::SyncGroupRequest sync{.group = "id", .generation = member.generation, .member = member.id};
  request = kafka_request<kafka::SyncGroupResponse>(14, 2, sync, [](const auto& response) { return response.error; });
  request.group = "id";
  EXPECT_EQ(co_await client.call(request), kOk);
  co_return member;
}

TEST_P(TransactionStory, AZombieCommitsNoOffsetAcrossARebalance) {
  const GroupMember zombie = bed_.await(join_group(client_));
  const Ledger::Number before = producer_.transaction();
  ASSERT_EQ(step(producer_.write_offset(zombie)), kOk);
  EXPECT_GT(step(join_group(reader_.client())).generation, zombie.generation);
  EXPECT_EQ(step(reader_.stable_offset("id")), std::nullopt);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  EXPECT_EQ(step(producer_.write_offset(zombie)), KafkaError::kUnknownMemberId);
  EXPECT_EQ(step(reader_.stable_offset("id")), static_cast<std::int64_t>(before));
  ASSERT_EQ(step(producer_.end(false)), kOk);
}

// Compaction.

class CompactedStory : public TransactionStory {
 protected:
  void SetUp() override {
    TransactionStory::SetUp();
    disturbed_ = "table";
    bed_.create_topic("table", true);
  }
  void until_cleaned(std::uint64_t end) {
    bed_.until([&] { return bed_.partition("table")->segments.first_uncleaned().base >= Offset(end); }, "compaction");
  }
};

TEST_P(CompactedStory, OnlyACommittedValueReplacesACommittedOne) {
  transact(true, "table", "a");
  const std::int64_t a = transact(true, "table", "a");
  transact(false, "table", "a");
  const std::int64_t b = transact(true, "table", "b");
  until_cleaned(8);
  ASSERT_EQ(write("table", "b"), kOk);
  cluster_.world().run_for(4s);  // it would be cleaned by now
  ASSERT_EQ(step(producer_.end(false)), kOk);
  until_cleaned(10);
  EXPECT_THAT(committed("table"), ElementsAre(a, b));
}

// Stories that bring their own faults.

class UndisturbedStory : public CompactedStory {};

TEST_P(UndisturbedStory, AReplicaThatWasAwayWhileMarkersWereCleanedServesTheSameRecords) {
  TransactionalProducer other(cluster_, bed_.ledger, "other", protocol());
  ASSERT_EQ(step(other.init()), kOk);
  ASSERT_EQ(write("table", "committed"), kOk);
  ASSERT_EQ(step(other.write("table", "aborted")), kOk);
  cluster_.world().run_for(50ms);
  const NodeId away = other_than(leader("table"));
  cluster_.kill_process(away);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  ASSERT_EQ(step(other.end(false)), kOk);
  until_cleaned(4);
  restart(away);
  // The next markers of both producers have the opposite outcome.
  transact(false, "table", "later");
  ASSERT_EQ(step(other.write("table", "later")), kOk);
  ASSERT_EQ(step(other.end(true)), kOk);
  CommittedReader reader(cluster_, bed_.ledger, "table");
  while (reader.position() < 8 && bed_.violation().empty()) {
    reader.client().use(away);
    step(reader.fetch());
  }
  EXPECT_THAT(reader.records(), ElementsAre(testing::Key(0), testing::Key(other.last_offset())));
}

TEST_P(UndisturbedStory, AReplacedCoordinatorCallsNoOldOffsetStable) {
  ASSERT_EQ(step(producer_.write_offset()), kOk);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  cluster_.world().run_for(200ms);
  const NodeId replaced = metadata::coordinator_of(*cluster_.newest_view(), "id");
  cluster_.node(replaced)->freeze_view(15s);
  cluster_.pause(replaced);
  const Ledger::Number newest = producer_.transaction();
  ASSERT_EQ(step(producer_.write_offset()), kOk);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  cluster_.resume(replaced);
  cluster_.world().run_for(1s);
  reader_.client().use(replaced);
  EXPECT_EQ(step(reader_.stable_offset("id")), static_cast<std::int64_t>(newest));
}

TEST_P(UndisturbedStory, ANodeThatHasMissedARollReadsNoOpenOrAbortedRecord) {
  for (const bool finished : {false, true}) {
    ASSERT_EQ(write(), kOk);
    cluster_.world().run_for(1s);
    const NodeId stale = other_than(leader());
    cluster_.node(stale)->freeze_view(600ms);
    roll(kInputTopic, {stale});
    client_.use(leader());
    if (finished) EXPECT_EQ(step(producer_.end(false)), kOk);
    cluster_.world().run_for(200ms);
    reader_.seek(producer_.last_offset());
    reader_.client().use(stale);
    step(reader_.fetch());
    EXPECT_THAT(reader_.records(), IsEmpty());
  }
}

TEST_P(UndisturbedStory, ALeaderThatStillLoadsItsTransactionsNeitherGuessesNorRolls) {
  const std::string topic = write_to_topic_with_one_replica();
  // The next leader asks the old leader where the transaction lies, and waits until the old one has seen the roll.
  intercept([&old = *cluster_.node(leader(topic))](const metadata::Command& command) {
    if (command.has_seal_and_open()) old.freeze_view(900ms);
    return false;
  });
  roll(topic);
  intercept({});
  const SegmentId loading = bed_.partition(topic)->last().id;
  client_.use(leader(topic));
  for (std::uint64_t i = 0; i < SimClusterOptions().segment_entries + 2; ++i) {
    ASSERT_EQ(step(client_.call(producer_.plain_request(topic))), kOk);
  }
  EXPECT_EQ(bed_.partition(topic)->last().id, loading);
  EXPECT_EQ(last_stable(topic), 0);
  ASSERT_EQ(step(producer_.end(true)), kOk);
  bed_.until([&] { return bed_.partition(topic)->last().id > loading; }, "the roll of the full segment");
}

std::string story_name(const testing::TestParamInfo<TransactionStory::ParamType>& info) {
  constexpr std::array kNames{"Calm", "Rolls", "Failovers", "StaleViews", "Mixed", "RestartsOfOnlyNode"};
  const auto [protocol, disturbance] = info.param;
  return std::string(protocol == Protocol::kV1 ? "V1" : "V2") + kNames.at(static_cast<std::size_t>(disturbance));
}

auto in_both_protocols(auto... disturbances) {
  return testing::Combine(testing::Values(Protocol::kV1, Protocol::kV2), testing::Values(disturbances...));
}

using enum Disturbance;
INSTANTIATE_TEST_SUITE_P(Sim, TransactionStory,
                         in_both_protocols(kNone, kRoll, kFailover, kStaleView, kAnyOfThese, kRestartOfOnlyNode),
                         story_name);
INSTANTIATE_TEST_SUITE_P(Sim, LastEpochStory, in_both_protocols(kRoll, kFailover, kStaleView), story_name);
INSTANTIATE_TEST_SUITE_P(Sim, CompactedStory, in_both_protocols(kNone, kRoll, kFailover, kStaleView), story_name);
INSTANTIATE_TEST_SUITE_P(Sim, UndisturbedStory, in_both_protocols(kNone), story_name);

TEST(TransactionSim, TransactionsAreAtomicUnderFaultsOfAllKinds) {
  for (const std::uint64_t seed : {1, 6}) {
    const ChaosReport report = run_chaos({.seed = seed, .duration = 15s, .workloads = {"transactions"}});
    EXPECT_EQ(report.wrong, "") << "walrus-sim --workloads transactions --time 15 --seed " << seed;
    EXPECT_GT(report.acknowledged, 10U);
    EXPECT_GT(report.refused, 10U);
    EXPECT_GT(report.delivered, 0U);
  }
}

}  // namespace
}  // namespace walrus::sim
