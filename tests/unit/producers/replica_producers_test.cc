// One node's producers over restarts, rolls, cuts, trims and damage.
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "base/memory_pools.h"
#include "io/sim/sim_loop.h"
#include "producers/partition_producers.h"
#include "storage/transaction_batch.h"
#include "tests/fakes/fake_metadata.h"
#include "tests/fakes/fake_store.h"
#include "tests/fakes/fake_transport.h"

namespace walrus::producers {
namespace {

using namespace std::chrono_literals;

class LoneReplica : public testing::Test {
 protected:
  LoneReplica() {
    cluster_.add_node(NodeId(1));
    cluster_.raise_level();
    metadata::Command command;
    command.mutable_create_topic()->set_name("logs");
    EXPECT_TRUE(cluster_.apply(command).status);
    crash();
  }

  metadata::PartitionPtr partition() { return cluster_.view()->find_partition("logs"); }
  testing_fakes::FakeSegment& segment(std::uint64_t id) { return *store_.find({partition()->id, SegmentId(id)}); }
  void lead() {
    const metadata::SegmentInfo last = partition()->last();
    open_ = store_.find(store_.open_segment({partition()->id, last.id}, last.base).value()->key());
    leader_.emplace(*shard_, open_->key());
  }
  void settle() {
    store_.sync();
    world_.run_for(20ms);
  }
  void crash() {
    leader_.reset();
    shard_.emplace(Context{loop_, store_, metadata_, transport_, reader_, NodeId(1)},
                   [](std::string_view) { return true; });
    lead();
  }
  void restart() {
    shard_->stop([] {});
    settle();
    crash();
  }
  void apply(const metadata::Command& command) {
    const metadata::ViewPtr before = cluster_.view();
    ASSERT_TRUE(cluster_.apply(command).status);
    shard_->on_view(*before, *cluster_.view());
  }
  void roll() {
    metadata::Command command;
    metadata::SealAndOpen& seal = *command.mutable_seal_and_open();
    seal.set_topic_id(partition()->id.value());
    seal.set_segment_id(partition()->last().id.value());
    seal.set_epoch(partition()->last().epoch.value());
    seal.set_end(open_->end().value());
    seal.set_bytes(open_->bytes());
    seal.add_holders(1);
    open_->seal();
    apply(command);
    lead();
  }
  void trim() {
    metadata::Command command;
    command.mutable_trim_topic()->set_topic_id(partition()->id.value());
    command.mutable_trim_topic()->set_before(open_->base().value());
    apply(command);
  }
  /// False if a file has to stay for now.
  bool delete_files() {
    const std::vector<storage::SegmentKey> keys = store_.list(partition()->id).value();
    for (const storage::SegmentKey key : keys) {
      if (partition()->has_dropped(key.segment) && !(shard_->may_delete(key) && store_.remove(key))) return false;
    }
    return true;
  }
  void append(std::string_view value, std::optional<ProducerStamp> stamp = {}) {
    storage::BatchBuilder builder;
    builder.add(value, loop_.wall_ms());
    if (stamp) builder.set_producer(*stamp);
    ASSERT_TRUE(open_->append(SharedBytes(builder.finish(open_->end()))));
  }
  void fill(std::size_t mebibytes) {
    for (std::size_t i = 0; i < mebibytes; ++i) append(std::string(limits::kMiB, 'x')), settle();
  }
  /// "new", the offset of a repetition, or the refusal.
  std::string write(std::uint64_t producer, std::uint32_t sequence = 0) {
    const ProducerStamp stamp{ProducerId(kFirstKafkaProducerId + producer), 0, sequence};
    const auto found = leader_->check(stamp, 1);
    if (!found) return std::string(error_text(found.error().code));
    if (*found) return std::to_string((*found)->value());
    append("x", stamp);
    leader_->update_count();
    return "new";
  }
  std::string problem(std::string Problem::* part = &Problem::cause) {
    Problems problems;
    if (leader_->has_problem()) leader_->report_problems("logs", problems);
    return problems.list().empty() ? "" : problems.list().front().*part;
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("node");
  testing_fakes::FakeMetadata cluster_;
  testing_fakes::FakeMetadataClient metadata_{cluster_, loop_};
  testing_fakes::FakeNetwork network_;
  testing_fakes::FakeTransport transport_{network_, NodeId(1), loop_};
  testing_fakes::FakeStore store_;
  sealed::SealedReader reader_{store_, metadata_, transport_, NodeId(1)};
  std::optional<ShardProducers> shard_;
  std::optional<PartitionProducers> leader_;
  testing_fakes::FakeSegment* open_ = nullptr;
};

TEST_F(LoneReplica, KeepsItsProducersIfBothFilesHaveABatchThatIsCut) {
  ASSERT_EQ(write(1), "new");
  settle();
  roll();
  ASSERT_EQ(write(2), "new");
  trim();
  settle();
  ASSERT_TRUE(delete_files());
  open_->truncate(open_->base(), [](const Status&) {});
  settle();
  roll();
  settle();
  EXPECT_EQ(write(1), "0");
  EXPECT_EQ(write(2), "new");
}

TEST(TransactionRanges, ACutMarkerLeavesItsTransactionOpen) {
  TransactionRanges ranges;
  ranges.note_batch(ProducerId(1), Offset(3));
  ranges.note_marker(ProducerId(1), 1, Offset(5));
  ranges.note_batch(ProducerId(1), Offset(6));
  ranges.note_batch(ProducerId(2), Offset(7));
  ranges.truncate(Offset(5));
  EXPECT_EQ(ranges.open(ProducerId(1)), Offset(3));
  EXPECT_FALSE(ranges.open(ProducerId(2)));
  EXPECT_EQ(ranges.closed_ranges(), 0U);
}

TEST_F(LoneReplica, RemembersAProducerForADayAlsoOverARestart) {
  ASSERT_EQ(write(1), "new");
  settle();
  world_.run_for(limits::kKafkaProducerLife - 1s);
  fill(1);
  restart();
  EXPECT_EQ(write(1), "0");
  leader_->forget_silent();
  EXPECT_EQ(write(1), "0");
  world_.run_for(2s);
  leader_->forget_silent();
  EXPECT_EQ(shard_->led_kafka_producers(), 0u);
}

TEST_F(LoneReplica, LetsAProducerExpireAlthoughItCrashesEveryEightHours) {
  ASSERT_EQ(write(1), "new");
  settle();
  for (int hours = 0; hours < 32; hours += 8) {
    ASSERT_EQ(write(1), "0") << hours;
    world_.run_for(8h);
    crash();
  }
  ASSERT_TRUE(leader_->load());
  leader_->forget_silent();
  EXPECT_EQ(shard_->led_kafka_producers(), 0u);
}

TEST_F(LoneReplica, RefusesProducersAtTheBoundUntilOneCannotRetryAnyMore) {
  constexpr std::uint64_t kOneMore = limits::kMaxKafkaProducers;
  for (std::uint64_t id = 0; id < limits::kMaxKafkaProducers; ++id) ASSERT_EQ(write(id), "new");
  settle();
  EXPECT_EQ(problem(), "");
  EXPECT_EQ(write(kOneMore), error_text(ErrorCode::kTooManyProducers));
  EXPECT_TRUE(problem().starts_with("new idempotent producers are refused"));
  EXPECT_EQ(write(0), "0");
  world_.run_for(limits::kKafkaProducerRetryTime);
  EXPECT_EQ(write(0, 1), "new");
  EXPECT_EQ(write(kOneMore), "new");
  EXPECT_EQ(write(0), "0") << "another one has made room";
  EXPECT_EQ(shard_->led_kafka_producers(), limits::kMaxKafkaProducers);
  EXPECT_EQ(problem(), "");
}

TEST_F(LoneReplica, LetsNoSecondBatchOvertakeAFirstOneThatFailedAtAnotherLeader) {
  EXPECT_EQ(write(1, 1), error_text(ErrorCode::kEarlierBatchesUnknown));
  EXPECT_EQ(write(1, 0), "new");
  EXPECT_EQ(write(1, 1), "new");
}

TEST_F(LoneReplica, LetsAForgottenProducerGoOnWithTheBatchThatItRetries) {
  EXPECT_EQ(write(1, 101), error_text(ErrorCode::kEarlierBatchesUnknown));
  EXPECT_EQ(write(1, 100), error_text(ErrorCode::kEarlierBatchesUnknown));
  EXPECT_EQ(write(2, 100), error_text(ErrorCode::kEarlierBatchesUnknown));
  append("x");
  roll();
  settle();
  EXPECT_EQ(write(1, 100), "new");
  EXPECT_EQ(write(1, 101), "new");
}

TEST_F(LoneReplica, LetsAnIdleProducerGoOnAtOnceButOnlyWhereItHasStopped) {
  for (std::uint32_t i = 0; i < 6; ++i) ASSERT_EQ(write(i % 2, i / 2), "new");
  world_.run_for(limits::kKafkaProducerLife + 1min);
  leader_->forget_silent();
  ASSERT_EQ(leader_->table()->size(), 0U);
  fill(1);  // so that a snapshot without them is saved
  restart();
  ASSERT_EQ(leader_->load().value()->size(), 0U);
  EXPECT_EQ(write(0, 3), "new");
  EXPECT_EQ(write(1, 4), error_text(ErrorCode::kEarlierBatchesUnknown));
  EXPECT_EQ(write(2, 3), error_text(ErrorCode::kEarlierBatchesUnknown));
  EXPECT_EQ(write(1, 3), "new");
  EXPECT_TRUE(leader_->table()->resumptions().hashes().empty());
}

TEST(ProducerTable, LetsNoBatchOvertakeInTheOpenTransactionOfAForgottenProducer) {
  const ProducerStamp stamp{ProducerId(kFirstKafkaProducerId), 0, 27};
  ProducerTable table;
  EXPECT_TRUE(table.starts_too_late(stamp, {.starts_at_zero = true}));
  table.transactions().note_batch(stamp.id, Offset(0));
  EXPECT_FALSE(table.starts_too_late(stamp, {.starts_at_zero = true}));
  EXPECT_TRUE(table.starts_too_late(stamp, {.starts_at_zero = true, .follows_unwritten = true}));
}

TEST(RefusedStarts, RemembersALimitedNumberOfBatchesForALimitedTime) {
  RefusedStarts starts(2);
  io::TimePoint now{};
  const auto is_retry = [&](std::uint32_t sequence) { return starts.is_retry(PartitionId(1), {{}, 0, sequence}, now); };
  for (std::uint32_t sequence = 1; sequence <= 5; ++sequence) EXPECT_FALSE(is_retry(sequence));
  EXPECT_TRUE(is_retry(3));
  EXPECT_FALSE(is_retry(2));
  starts.expire(now += limits::kKafkaProducerRetryTime);
  EXPECT_TRUE(is_retry(5));
  starts.expire(now += limits::kKafkaProducerRetryTime);
  EXPECT_FALSE(is_retry(5));
}

TEST_F(LoneReplica, HasAFewPlacesWhenOtherTopicsFillTheShard) {
  shard_->led_kafka_producers() = kLargestMemory.kafka_producers;
  for (std::uint64_t id = 0; id < limits::kMinKafkaProducers; ++id) ASSERT_EQ(write(id), "new");
  EXPECT_EQ(write(1000), error_text(ErrorCode::kTooManyProducers));
  leader_.reset();
  EXPECT_EQ(shard_->led_kafka_producers(), kLargestMemory.kafka_producers) << "the topic has left";
}

TEST_F(LoneReplica, LogsOnceAndReportsThatItsLogCannotBeRead) {
  ASSERT_EQ(write(1), "new");
  crash();
  open_->refuse_reads(fail(ErrorCode::kUnavailable));
  int lines = 0;
  log::redirect([&lines](log::Level, std::string_view line) { lines += line.contains("cannot be read") ? 1 : 0; });
  for (int retry = 0; retry < 10; ++retry) {
    EXPECT_EQ(write(1), error_text(ErrorCode::kUnavailable));
    world_.run_for(1s);
  }
  log::redirect(nullptr);
  EXPECT_EQ(lines, 1);
  EXPECT_TRUE(problem().contains("cannot be read"));
  EXPECT_FALSE(problem(&Problem::advice).contains("trim")) << "nothing is damaged";
  open_->refuse_reads({});
  world_.run_for(10s);
  EXPECT_EQ(problem(), "");
  EXPECT_EQ(write(1), "0");
}

TEST_F(LoneReplica, ReadsNothingAfterACleanStopAndLittleAfterACrash) {
  ASSERT_EQ(write(1), "new");
  fill(12);
  restart();
  EXPECT_EQ(write(1), "0");
  EXPECT_EQ(open_->bytes_read(), 0u);
  fill(20);
  crash();
  EXPECT_EQ(write(1), "0");
  EXPECT_GT(open_->bytes_read(), 0u);
  EXPECT_LT(open_->bytes_read(), kSaveLagBytes);
}

TEST_F(LoneReplica, RebuildsAndReplacesDamagedFiles) {
  ASSERT_EQ(write(1), "new");
  for (int i = 0; i < 3; ++i) fill(1), roll(), restart();
  ASSERT_EQ(store_.producer_files().size(), 2u);
  for (auto& [name, bytes] : store_.producer_files()) bytes.back() ^= 1;
  EXPECT_EQ(write(1), "0");
  settle();
  for (const auto& [name, bytes] : store_.producer_files())
    EXPECT_TRUE(ProducerSnapshot::decode(bytes, name.first, {}));
}

TEST_F(LoneReplica, DropsASnapshotOfBatchesThatItHasLost) {
  fill(1);
  ASSERT_EQ(write(1), "new");
  restart();
  open_->truncate(Offset(1), [](const Status&) {});
  append("at the same offset");
  crash();
  EXPECT_EQ(write(1), "new");
}

TEST_F(LoneReplica, BeginsAnewAfterASegmentWhoseOnlyCopyIsDamaged) {
  for (std::uint32_t i = 0; i < 2; ++i) write(1, i), roll();
  ASSERT_EQ(write(2), "new");
  segment(1).refuse_reads(fail(ErrorCode::kCorrupt));
  crash();
  EXPECT_EQ(write(2), "2");
  EXPECT_EQ(write(1, 2), error_text(ErrorCode::kEarlierBatchesUnknown));
  EXPECT_EQ(write(1, 2), "new") << "the damage hides its second batch";
  EXPECT_EQ(leader_->table()->check({ProducerId(5)}, 1, partition()->last().epoch.value() - 1).error().code,
            ErrorCode::kUnknownProducer);
}

TEST_F(LoneReplica, KeepsTrimmedFilesUntilTwoSnapshotsAreSaved) {
  ASSERT_EQ(write(1), "new");
  roll(), trim(), crash();
  EXPECT_FALSE(delete_files());
  settle();
  EXPECT_TRUE(delete_files());
  ASSERT_EQ(store_.producer_files().size(), 2u);
  for (auto& [name, bytes] : store_.producer_files()) {
    bytes.clear();
    crash();
    EXPECT_EQ(write(1), "0");
    settle();
  }
}

TEST_F(LoneReplica, ForgetsTheMarkersOfFinishedTransactionsOnlyAfterABarrier) {
  for (std::uint32_t serial = 1; serial <= 20; ++serial) {
    std::string marker = storage::marker_batch({.producer = ProducerId(kFirstKafkaProducerId), .serial = serial}, 0);
    storage::set_base_offset(marker, open_->end());
    ASSERT_TRUE(open_->append(SharedBytes(marker)));
  }
  const auto follower = shard_->replica(partition()->id);
  follower->on_view();
  EXPECT_EQ(follower->snapshot()->table.transactions().closed_ranges(), 20u) << "its view may lack them yet";
  world_.run_for(10s);
  EXPECT_EQ(follower->snapshot()->table.transactions().closed_ranges(), 0u);
}

TEST_F(LoneReplica, KnowsEachLastBatchAfterAnyOrderOfEvents) {
  const auto seed = static_cast<unsigned>(testing::UnitTest::GetInstance()->random_seed()) + 20270102u;
  SCOPED_TRACE(seed);
  std::mt19937 random(seed);
  std::vector<std::vector<Offset>> written(30);
  for (int step = 0; step < 3'000; ++step) {
    const std::size_t producer = random() % written.size();
    const auto next = static_cast<std::uint32_t>(written[producer].size());
    const auto event = random() % 9;
    if (event == 0) crash();
    if (event == 1) restart();
    if (event == 2) roll();
    if (event == 3) trim();
    if (event == 4) delete_files();
    if (event == 5) settle();
    if (event == 6) append("plain");
    if (event < 7) continue;
    if (next > 0) {
      ASSERT_EQ(write(producer, next - 1), std::to_string(written[producer].back().value())) << step;
    }
    const Offset first = open_->end();
    ASSERT_EQ(write(producer, next), "new") << step;
    if (event == 7) {
      written[producer].push_back(first);
    } else {  // a failover cuts the batch
      open_->truncate(first, [](const Status&) {});
      roll();
    }
  }
}

}  // namespace
}  // namespace walrus::producers
