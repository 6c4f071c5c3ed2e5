// Batches that clients have made themselves, and the idempotent producers of the Kafka protocol that send them.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "producers/kafka_producer_ids.h"
#include "storage/record_batch.h"
#include "tests/unit/broker/broker_fixture.h"

namespace walrus::broker {
namespace {

using namespace std::chrono_literals;

ProducerStamp kafka(std::uint64_t producer, std::uint16_t epoch, std::uint32_t sequence) {
  return {.id = ProducerId(kFirstKafkaProducerId + producer), .epoch = epoch, .sequence = sequence};
}

class FinishedBatches : public BrokerTest {
 protected:
  FinishedBatches() : BrokerTest(3, 10) { create("logs"); }

  static std::string batch_of(std::uint32_t records, const std::optional<ProducerStamp>& producer = {}) {
    storage::BatchBuilder builder;
    for (std::uint32_t i = 0; i < records; ++i) builder.add("record " + std::to_string(i), 1);
    if (producer) builder.set_producer(*producer);
    return builder.finish(Offset(0));
  }
  /// Sends a batch through node `at`. Returns the slot in which its answer will come.
  std::uint64_t send(std::size_t at, std::uint32_t records, const std::optional<ProducerStamp>& producer = {},
                     std::optional<std::weak_ptr<const ClientHandle>> owner = {}, const std::string& topic = "logs") {
    const std::uint64_t slot = next_slot_++;
    auto written = [client = client_, slot](const Result<Offset>& first) {
      client->answers[slot] = first ? std::to_string(first->value()) : error_text(first.error().code);
    };
    node(at).broker.write(topic, {.bytes = batch_of(records, producer),
                                  .conditions = {.records = records, .producer = producer},
                                  .done = std::move(written),
                                  .client = std::move(owner)});
    node(at).broker.flush();
    return slot;
  }
  std::string write(std::size_t at, std::uint32_t records, const std::optional<ProducerStamp>& producer = {}) {
    const std::uint64_t slot = send(at, records, producer);
    for (int i = 0; i < 100 && reply(slot) == "(none)"; ++i) settle(), world_.run_for(20ms);
    return reply(slot);
  }
  /// The headers of all batches of "logs", in order.
  std::vector<storage::BatchHeader> stored() {
    std::vector<storage::BatchHeader> headers;
    const metadata::PartitionPtr topic = cluster_.view()->find_partition("logs");
    for (const metadata::SegmentInfo& info : topic->segments) {
      testing_fakes::FakeSegment* copy =
          segment(static_cast<std::size_t>(info.leader.value()), *topic, info.id.value());
      if (copy == nullptr) continue;  // nothing was written yet
      copy->read(copy->base(), copy->end(), 1 << 30, [&](const Result<storage::Batches>& batches) {
        ASSERT_TRUE(batches);
        for (const SharedBytes& batch : *batches) headers.push_back(*storage::check_batch(batch.view()));
      });
    }
    return headers;
  }
};

TEST_F(FinishedBatches, AreStoredAsTheyAreBetweenThePutsAroundThem) {
  for (const std::size_t at : {1u, 2u}) {
    put(at, "logs", "before");
    const std::uint64_t slot = send(at, 3);
    submit(at, protocol::Verb::kAppend, "logs", "after");
    settle();
    EXPECT_EQ(reply(slot), at == 1 ? "1" : "6");
    EXPECT_EQ(reply(slot + 1), at == 1 ? "OK 4" : "OK 9");
  }
  const auto headers = stored();
  ASSERT_EQ(headers.size(), 6u);
  EXPECT_EQ(headers[1].records, 3u);
  EXPECT_EQ(headers[1].crc, storage::parse_batch_header(batch_of(3))->crc);
}

TEST_F(FinishedBatches, RollASegmentInWhichThereIsNoRoom) {
  EXPECT_EQ(write(1, 8), "0");
  EXPECT_EQ(write(1, 8), "8");
  EXPECT_EQ(write(2, 30), "16") << "a batch may be larger than a segment";
  const metadata::PartitionPtr topic = cluster_.view()->find_partition("logs");
  EXPECT_EQ(topic->segments[1].base, Offset(8));
  EXPECT_EQ(topic->segments[2].base, Offset(16));
}

TEST_F(FinishedBatches, GetTypedErrors) {
  const std::uint64_t nowhere = send(1, 1, {}, {}, "none");
  settle();
  EXPECT_EQ(reply(nowhere), error_text(ErrorCode::kTopicNotFound));
  const auto leader = static_cast<std::size_t>(cluster_.view()->find_partition("logs")->last().leader.value());
  const std::size_t other = leader % 3 + 1;
  network_.cut(NodeId(leader));
  set_state(leader, metadata::NodeState::kDown);
  const std::uint64_t held = send(other, 1);
  settle();
  EXPECT_EQ(reply(held), "(none)");
  world_.run_for(limits::kLeaderWaitTimeout + 1s);
  EXPECT_EQ(reply(held), error_text(ErrorCode::kTimedOut));
  node(other).broker.stop(1s, [](const Status&) {});
  EXPECT_EQ(reply(send(other, 1)), error_text(ErrorCode::kShuttingDown));
}

TEST_F(FinishedBatches, AreDroppedWhenTheTopicIsSlowAndTheirClientIsGone) {
  limit_bytes_per_second("logs", 100);
  auto client = std::make_shared<ClientHandle>();
  for (int i = 0; i < 20; ++i) send(1, 1, {}, client);
  settle();
  client.reset();
  const auto staying = std::make_shared<ClientHandle>();
  const std::uint64_t next = send(1, 1, {}, staying);
  for (int i = 0; i < 40; ++i) settle(), world_.run_for(100ms);  // enough for 5 batches
  EXPECT_NE(reply(next), "(none)");
  EXPECT_LT(stored().size(), 6u);
  EXPECT_EQ(reply(next - 1), error_text(ErrorCode::kUnavailable));
}

TEST_F(FinishedBatches, OfAKafkaProducerNeedNoRegistration) {
  EXPECT_EQ(write(2, 2, kafka(7, 0, 5)), error_text(ErrorCode::kEarlierBatchesUnknown));
  EXPECT_EQ(write(1, 2, kafka(7, 0, 5)), "0") << "its retry may begin anywhere";
  EXPECT_EQ(write(2, 1, kafka(7, 0, 7)), "2");
  EXPECT_EQ(write(3, 2, kafka(7, 0, 5)), "0") << "a repetition";
  EXPECT_EQ(write(1, 1, kafka(7, 0, 9)), error_text(ErrorCode::kOutOfSequence));
  EXPECT_EQ(write(1, 1, kafka(7, 3, 1)), error_text(ErrorCode::kOutOfSequence)) << "a new epoch begins at 0";
  EXPECT_EQ(write(1, 1, kafka(7, 3, 0)), "3");
  EXPECT_EQ(write(2, 1, kafka(7, 0, 8)), error_text(ErrorCode::kProducerFenced));
}

/// Invariant I10: a batch within the window is stored once, whatever node it goes through and however often it is sent.
/// The partition rolls every 10 records.
TEST_F(FinishedBatches, OfKafkaProducersAreStoredOnceAcrossRolls) {
  const auto seed = static_cast<unsigned>(testing::UnitTest::GetInstance()->random_seed()) + 20261220u;
  SCOPED_TRACE(seed);
  std::mt19937 random(seed);
  struct Sent {
    std::uint32_t sequence;
    std::uint32_t records;
    std::string offset;
  };
  struct Producer {
    std::uint16_t epoch = 0;
    std::uint32_t next = 0;
    std::vector<Sent> sent = {};  // of this epoch
  };
  std::vector<Producer> producers(4);
  std::size_t batches = 0;
  for (int i = 0; i < 300; ++i) {
    const std::size_t id = random() % producers.size();
    Producer& producer = producers[id];
    const std::size_t through = 1 + random() % 3;
    if (random() % 20 == 0) producer = {.epoch = static_cast<std::uint16_t>(producer.epoch + 1)};
    if (random() % 3 == 0 && !producer.sent.empty()) {
      const std::size_t last = std::min<std::size_t>(producer.sent.size(), limits::kProducerBatches);
      const Sent& again = producer.sent[producer.sent.size() - 1 - random() % last];
      ASSERT_EQ(write(through, again.records, kafka(id, producer.epoch, again.sequence)), again.offset);
      continue;
    }
    const std::uint32_t records = 1 + random() % 4;
    const ProducerStamp stamp = kafka(id, producer.epoch, producer.next);
    const std::uint64_t lost = random() % 4 == 0 ? send(through, records, stamp) : 0;  // nobody reads this answer
    const std::string offset = write(1 + random() % 3, records, stamp);
    ASSERT_TRUE(std::isdigit(offset[0]) != 0) << offset;
    if (lost != 0) settle();
    producer.sent.push_back({producer.next, records, offset});
    producer.next += records;
    ++batches;
  }
  const auto headers = stored();
  EXPECT_EQ(headers.size(), batches);
  EXPECT_GT(cluster_.view()->find_partition("logs")->segments.size(), 20u);
  std::map<std::pair<std::int64_t, std::int16_t>, std::int32_t> next;
  for (const storage::BatchHeader& header : headers) {
    std::int32_t& expected = next[{header.producer_id, header.producer_epoch}];
    ASSERT_EQ(header.base_sequence, expected) << "at " << header.base_offset.value();
    expected += static_cast<std::int32_t>(header.records);
  }
}

/// Covers the parts of a record that the text protocol cannot express.
TEST_F(FinishedBatches, AreDeadLettersWithAllPartsOfTheirRecords) {
  const std::string long_name(70'000, 'n');
  storage::BatchBuilder builder;
  const std::vector<storage::RecordHeader> headers{{.key = long_name, .value = "v"},
                                                   {.key = "null", .null_value = true}};
  builder.add("key", std::nullopt, headers, 1);
  Result<Offset> first = fail(ErrorCode::kNotFound);
  node(1).broker.write("logs", {.bytes = builder.finish(Offset(0)),
                                .conditions = {.records = 1},
                                .done = [&](Result<Offset> at) { first = at; }});
  node(1).broker.flush();
  settle();
  ASSERT_TRUE(first);
  const auto ask = [&](protocol::Verb verb, const protocol::QueueArguments& arguments) {
    text::execute(node(1).broker, {.verb = verb, .topic = "logs", .name = "workers", .arguments = arguments}, client_,
                  next_slot_);
    node(1).broker.flush();
    settle();
    return reply(next_slot_++);
  };
  ASSERT_EQ(ask(protocol::Verb::kQueue, {.max_attempts = 1, .dead_topic = "dead"}), "OK");
  ask(protocol::Verb::kLease, {.bounds = {.records = 1}});
  ask(protocol::Verb::kNack, {.spans = {{0, 0}}});
  for (int i = 0; i < 40; ++i) settle(), world_.run_for(100ms);
  const metadata::PartitionPtr dead = cluster_.view()->find_partition("dead");
  ASSERT_TRUE(dead);
  testing_fakes::FakeSegment* copy = segment(static_cast<std::size_t>(dead->last().leader.value()), *dead, 0);
  ASSERT_NE(copy, nullptr);
  std::size_t found = 0;
  copy->read(copy->base(), copy->end(), 1 << 20, [&](const Result<storage::Batches>& batches) {
    ASSERT_TRUE(batches && batches->size() == 1u);
    storage::BatchReader reader(batches->front().view());
    const auto record = reader.next();
    ASSERT_TRUE(record && *record);
    EXPECT_EQ((*record)->key, "key");
    EXPECT_TRUE((*record)->null_value);
    const auto kept = storage::headers_of(**record);
    ASSERT_EQ(kept.size(), 2u + 6u) << "its own, and those about its origin";
    EXPECT_EQ(kept[0].key, long_name);
    EXPECT_EQ(kept[0].value, "v");
    EXPECT_TRUE(kept[1].null_value);
    ++found;
  });
  EXPECT_EQ(found, 1u);
}

}  // namespace
}  // namespace walrus::broker
