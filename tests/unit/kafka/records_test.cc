// Produce, Fetch, and the requests that look up an offset in a log.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "storage/record_batch.h"
#include "tests/unit/kafka/kafka_fixture.h"

namespace walrus::kafka {
namespace {

class KafkaRecords : public KafkaTest {
 protected:
  KafkaRecords() { create("logs"); }

  static std::string batch(const std::vector<std::string>& values, std::int64_t first_ms = 1'000) {
    storage::BatchBuilder builder;
    for (std::size_t i = 0; i < values.size(); ++i) builder.add(values[i], first_ms + static_cast<std::int64_t>(i));
    return builder.finish(Offset(0));
  }

  ProduceResponse::Partition produce(std::string_view records, std::int16_t acks = -1, std::string_view topic = "logs",
                                     std::int32_t partition = 0) {
    const ProduceRequest request{
        .acks = acks, .topics = {{.name = topic, .partitions = {{.index = partition, .records = Bytes{records}}}}}};
    const auto response = ask<ProduceResponse>(0, 8, request);
    return response.topics.empty() ? ProduceResponse::Partition{} : response.topics[0].partitions[0];
  }

  static FetchRequest fetch_from(std::int64_t offset, std::int32_t max_wait_ms = 0) {
    return {.max_wait_ms = max_wait_ms,
            .min_bytes = 1,
            .max_bytes = 1'000'000,
            .topics = {{.name = "logs", .partitions = {{.index = 0, .offset = offset, .max_bytes = 1'000'000}}}}};
  }
  FetchResponse::Partition fetch(std::int64_t offset) {
    return ask<FetchResponse>(1, 11, fetch_from(offset)).topics.at(0).partitions.at(0);
  }

  ListOffsetsResponse::Partition list(std::int64_t timestamp) {
    const ListOffsetsRequest request{
        .topics = {{.name = "logs", .partitions = {{.index = 0, .timestamp = timestamp}}}}};
    return ask<ListOffsetsResponse>(2, 5, request).topics.at(0).partitions.at(0);
  }
};

TEST_F(KafkaRecords, AreFetchedAsTheyWereProduced) {
  EXPECT_EQ(produce(batch({"a", "b"})).base_offset, 0);
  EXPECT_EQ(produce(batch({"c"})).base_offset, 2);
  const FetchResponse::Partition found = fetch(0);
  EXPECT_EQ(found.high_watermark, 3);
  ASSERT_FALSE(found.records.batches.empty());
  storage::BatchReader reader(found.records.batches[0].view());
  EXPECT_EQ((*reader.next())->value, "a");
}

TEST_F(KafkaRecords, ThatAreDamagedAreRefused) {
  std::string damaged = batch({"a"});
  damaged.back() ^= 1;
  EXPECT_EQ(produce(damaged).error, KafkaError::kCorruptMessage);
  EXPECT_EQ(produce("").error, KafkaError::kInvalidRecord);
  EXPECT_EQ(fetch(0).high_watermark, 0);
}

TEST_F(KafkaRecords, ForNoPartitionAreRefused) {
  EXPECT_EQ(produce(batch({"a"}), -1, "none").error, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(produce(batch({"a"}), -1, "logs", 1).error, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(produce(batch({"a"}), -1, "logs", -1).error, KafkaError::kUnknownTopicOrPartition);
}

TEST_F(KafkaRecords, WithoutAcksGetNoResponseUnlessTheyAreRefused) {
  const std::string good = batch({"a"});
  ProduceRequest request{.acks = 0, .topics = {{.name = "logs", .partitions = {{.index = 0, .records = Bytes{good}}}}}};
  EXPECT_EQ(send(0, 7, write_message(request, 7, false)), "");
  request.topics[0].name = "none";
  EXPECT_THAT(std::string(send(0, 7, write_message(request, 7, false))), testing::StartsWith("closed"));
  EXPECT_EQ(fetch(0).high_watermark, 1);
}

TEST_F(KafkaRecords, WhoseClientHasHungUpWhileTheyWaitedAreWrittenOnlyWithoutAcks) {
  caller_.has_hung_up = true;
  const std::string good = batch({"a"});
  ProduceRequest request{.acks = -1,
                         .topics = {{.name = "logs", .partitions = {{.index = 0, .records = Bytes{good}}}}}};
  EXPECT_THAT(std::string(send(0, 7, write_message(request, 7, false))), testing::StartsWith("closed"));
  request.acks = 0;
  EXPECT_EQ(send(0, 7, write_message(request, 7, false)), "");
  EXPECT_EQ(fetch(0).high_watermark, 1);
}

TEST_F(KafkaRecords, OfATransactionWaitForTheUpgradeOfAllNodes) {
  const auto response = ask<InitProducerIdResponse>(22, 1, InitProducerIdRequest{.transactional_id = "t"});
  EXPECT_EQ(response.error, KafkaError::kCoordinatorNotAvailable);
}

TEST_F(KafkaRecords, GiveEachIdempotentProducerAnIdOfItsOwn) {
  const auto first = ask<InitProducerIdResponse>(22, 1, InitProducerIdRequest{});
  const auto second = ask<InitProducerIdResponse>(22, 1, InitProducerIdRequest{});
  EXPECT_EQ(first.error, KafkaError::kNone);
  EXPECT_EQ(first.producer_epoch, 0);
  EXPECT_NE(first.producer_id, second.producer_id);
}

TEST_F(KafkaRecords, AreWaitedFor) {
  const std::string request = write_message(fetch_from(0, 500), 11, false);
  bool waits = false;
  bool answered = false;
  handle_request(
      context_, caller_, {.key = 1, .version = 11}, request, [&](const auto&) { answered = true; },
      [&] { waits = true; });
  settle();
  EXPECT_TRUE(waits);
  EXPECT_FALSE(answered);
  produce(batch({"a"}));
  EXPECT_TRUE(answered);
}

TEST_F(KafkaRecords, OutsideOfTheLogAreOutOfRange) {
  EXPECT_EQ(fetch(1).error, KafkaError::kOffsetOutOfRange);
  EXPECT_EQ(fetch(-1).error, KafkaError::kOffsetOutOfRange);
}

TEST_F(KafkaRecords, AreFoundByTime) {
  produce(batch({"a", "b", "c"}, 1'000));
  EXPECT_EQ(list(ListOffsetsRequest::kEarliest).offset, 0);
  EXPECT_EQ(list(ListOffsetsRequest::kLatest).offset, 3);
  EXPECT_EQ(list(1'001).offset, 1);
  EXPECT_EQ(list(1'001).timestamp, 1'001);
  EXPECT_EQ(list(2'000).offset, -1) << "no record is as late";
}

TEST_F(KafkaRecords, OfAnIntactLogHaveAnEpochWithoutEnd) {
  produce(batch({"a", "b"}));
  const OffsetForLeaderEpochRequest request{.topics = {{.name = "logs", .partitions = {{.index = 0, .epoch = 0}}}}};
  const auto response = ask<OffsetForLeaderEpochResponse>(23, 3, request);
  EXPECT_EQ(response.topics.at(0).partitions.at(0).end, INT64_MAX);
}

}  // namespace
}  // namespace walrus::kafka
