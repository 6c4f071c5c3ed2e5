// Producers of the Kafka protocol in the table of a topic, and where their ids come from.
#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <random>
#include <set>

#include "io/sim/sim_loop.h"
#include "peer.pb.h"
#include "producers/kafka_producer_ids.h"
#include "producers/producer_table.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::producers {
namespace {

using namespace std::chrono_literals;

ProducerStamp stamp_of(std::uint64_t producer, std::uint16_t epoch, std::uint32_t sequence) {
  return {.id = ProducerId(kFirstKafkaProducerId + producer), .epoch = epoch, .sequence = sequence};
}

class KafkaProducers : public testing::Test {
 protected:
  void write(const ProducerStamp& stamp, std::uint32_t records) {
    ASSERT_EQ(judge(stamp, records), "next");
    table_.note(stamp, records, next_, 0, {});
    next_ += records;
  }
  std::string judge(const ProducerStamp& stamp, std::uint32_t records) const {
    const auto found = table_.check(stamp, records, 0);
    if (!found) return std::string(error_text(found.error().code));
    return *found ? std::to_string((*found)->value()) : "next";
  }
  static std::string refusal(ErrorCode code) { return std::string(error_text(code)); }

  ProducerTable table_{1000};  // a high horizon does not affect Kafka's producers
  Offset next_{100};
};

TEST_F(KafkaProducers, BeginAnywhereButANewEpochAtZero) {
  write(stamp_of(1, 4, 17), 3);
  EXPECT_EQ(judge(stamp_of(1, 4, 17), 3), "100");
  EXPECT_EQ(judge(stamp_of(1, 4, 21), 1), refusal(ErrorCode::kOutOfSequence));
  EXPECT_EQ(judge(stamp_of(1, 5, 20), 1), refusal(ErrorCode::kOutOfSequence));
  EXPECT_EQ(judge(stamp_of(1, 3, 20), 1), refusal(ErrorCode::kProducerFenced));
  write(stamp_of(1, 5, 0), 1);
}

TEST_F(KafkaProducers, AreNotToldOfADuplicateThatNobodyRemembers) {
  write(stamp_of(1, 0, 17), 1);
  EXPECT_EQ(judge(stamp_of(1, 0, 16), 1), refusal(ErrorCode::kOutOfSequence)) << "it may never have been written";
}

TEST_F(KafkaProducers, TakeNoPlaceFromRegisteredOnes) {
  const ProducerStamp registered{.id = ProducerId(5), .epoch = 0, .sequence = 0};
  table_.note(registered, 1, next_, 2000, {});
  next_ += 1;
  for (std::uint64_t id = 0; id < 2 * limits::kMaxPartitionProducers; ++id) write(stamp_of(id, 0, 0), 1);
  EXPECT_EQ(table_.kafka_producers(), 2 * limits::kMaxPartitionProducers);
  EXPECT_EQ(table_.size(), 2 * limits::kMaxPartitionProducers + 1);
  EXPECT_EQ(*table_.check(registered, 1, 2000), std::optional(Offset(100)));
  const ProducerStamp fresh{.id = ProducerId(6), .epoch = 0, .sequence = 0};
  EXPECT_TRUE(table_.check(fresh, 1, 1000)) << "the horizon has not moved";
  EXPECT_EQ(judge(stamp_of(0, 0, 0), 1), "101") << "a repetition";
}

TEST_F(KafkaProducers, KeepTheirAgeOnTheWayToANodeWithAnotherClock) {
  const io::TimePoint here{100h};
  const io::TimePoint there{7h};
  table_.note(stamp_of(1, 0, 0), 1, Offset(0), 0, here - 3h);
  table_.note(stamp_of(2, 0, 0), 1, Offset(1), 0, here - 2h);
  table_.note(stamp_of(1, 0, 1), 1, Offset(2), 0, here - 1h);
  peer::ProducersReply state;
  table_.write(state, here);
  table_ = *ProducerTable::read(state, there);
  EXPECT_TRUE(table_.forget_one_silent_since(there - 90min));
  EXPECT_FALSE(table_.forget_one_silent_since(there - 90min));
  EXPECT_TRUE(table_.knows(stamp_of(1, 0, 0).id));
  EXPECT_FALSE(table_.knows(stamp_of(2, 0, 0).id));
}

/// Compares the table with a model of Kafka's guarantees. The table moves to another node now and then.
TEST_F(KafkaProducers, AreJudgedAsKafkaDoes) {
  const auto seed = static_cast<unsigned>(testing::UnitTest::GetInstance()->random_seed()) + 20261220u;
  SCOPED_TRACE(seed);
  std::mt19937 random(seed);
  struct Batch {
    std::uint32_t sequence;
    std::uint32_t records;
    Offset first;
  };
  struct Truth {
    std::uint16_t epoch = 0;
    std::uint32_t next = 0;
    std::deque<Batch> last = {};
  };
  std::vector<Truth> truth(50);
  std::map<std::string, int> seen;
  for (int i = 0; i < 20'000; ++i) {
    const std::size_t id = random() % truth.size();
    Truth& producer = truth[id];
    const std::uint32_t records = 1 + random() % 3;
    const ProducerStamp tried = stamp_of(
        id,
        static_cast<std::uint16_t>(producer.epoch + (random() % 16 == 0) - (producer.epoch > 0 && random() % 16 == 0)),
        random() % 2 == 0 ? producer.next : random() % (producer.next + 2));
    std::string expected = "next";
    const auto repeated = std::ranges::find_if(producer.last, [&](const Batch& batch) {
      return tried.epoch == producer.epoch && batch.sequence == tried.sequence && batch.records == records;
    });
    if (producer.last.empty()) {
    } else if (tried.epoch < producer.epoch) {
      expected = refusal(ErrorCode::kProducerFenced);
    } else if (repeated != producer.last.end()) {
      expected = std::to_string(repeated->first.value());
    } else if (tried.sequence != (tried.epoch > producer.epoch ? 0 : producer.next)) {
      expected = refusal(ErrorCode::kOutOfSequence);
    }
    ASSERT_EQ(judge(tried, records), expected) << id << ":" << tried.epoch << ":" << tried.sequence;
    ++seen[std::isdigit(expected[0]) != 0 ? "repeated" : expected];
    if (expected != "next") continue;
    if (tried.epoch != producer.epoch) producer = {.epoch = tried.epoch};
    producer.last.push_back({tried.sequence, records, next_});
    if (producer.last.size() > limits::kProducerBatches) producer.last.pop_front();
    producer.next = tried.sequence + records;
    write(tried, records);
    if (random() % 100 != 0) continue;
    peer::ProducersReply state;
    table_.write(state, {});
    table_ = *ProducerTable::read(state, {});
  }
  ASSERT_EQ(seen.size(), 4u);
  for (const auto& [verdict, times] : seen) EXPECT_GT(times, 50) << verdict;
}

TEST_F(KafkaProducers, KeepTheirBatchesBeforeATruncation) {
  for (std::uint32_t i = 0; i < 7; ++i) write(stamp_of(1, 0, i), 1);
  write(stamp_of(2, 0, 0), 1);
  table_.truncate(Offset(105));
  EXPECT_EQ(judge(stamp_of(1, 0, 4), 1), "104");
  EXPECT_EQ(judge(stamp_of(1, 0, 5), 1), "next");
  EXPECT_FALSE(table_.knows(stamp_of(2, 0, 0).id));
  EXPECT_TRUE(table_.skips_ahead_since(stamp_of(1, 0, 7), Offset(105)));
  EXPECT_FALSE(table_.skips_ahead_since(stamp_of(1, 0, 7), Offset(104)));
  EXPECT_FALSE(table_.skips_ahead_since(stamp_of(1, 0, 0), Offset(105)));
}

TEST(KafkaProducerIds, AreUniqueAcrossShardsAndNodes) {
  io::SimWorld world(1);
  io::SimLoop& loop = world.make_loop("nodes");
  testing_fakes::FakeMetadata cluster;
  testing_fakes::FakeMetadataClient one(cluster, loop);
  testing_fakes::FakeMetadataClient other(cluster, loop);
  KafkaProducerIds shards[] = {KafkaProducerIds(one), KafkaProducerIds(one), KafkaProducerIds(other)};
  std::set<ProducerId> given;
  constexpr std::size_t kEach = 3 * kIdsOfACommand / 2;
  for (std::size_t i = 0; i < kEach; ++i) {
    for (KafkaProducerIds& shard : shards) {
      shard.give([&](const Result<ProducerId>& id) {
        ASSERT_TRUE(id);
        EXPECT_TRUE(is_kafka_producer(*id));
        EXPECT_TRUE(given.insert(*id).second) << "given twice";
      });
    }
  }
  world.run_ready();
  EXPECT_EQ(given.size(), 3 * kEach);
  EXPECT_EQ(one.proposals() + other.proposals(), 6u) << "one command for many ids";
}

TEST(KafkaProducerIds, AreAskedForAgainAfterAnError) {
  io::SimWorld world(1);
  io::SimLoop& loop = world.make_loop("node");
  testing_fakes::FakeMetadata cluster;
  testing_fakes::FakeMetadataClient metadata(cluster, loop);
  KafkaProducerIds ids(metadata);
  std::vector<bool> given;
  const auto ask = [&] {
    ids.give([&](const Result<ProducerId>& id) { given.push_back(id.has_value()); });
    world.run_ready();
  };
  metadata.fail_proposals(Error{ErrorCode::kOutcomeUnknown, {}});
  ask();
  metadata.fail_proposals({});
  ask();
  EXPECT_EQ(given, (std::vector<bool>{false, true}));
}

}  // namespace
}  // namespace walrus::producers
