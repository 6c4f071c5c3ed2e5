// The client library as an application uses it, against a real node.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <stdexcept>

#include "tests/harness/single_node.h"
#include "walrus/client/consumer.h"
#include "walrus/client/producer.h"
#include "walrus/client/worker.h"

namespace walrus::test {
namespace {

class Application : public SingleNode {
 protected:
  void SetUp() override {
    SingleNode::SetUp();
    ASSERT_TRUE(client_.register_topic("logs", "segment_entries=4").get());
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(client_.put("logs", std::to_string(i)).get());
  }
  std::uint64_t committed() { return client_.groups("logs").get().value().at(1).committed; }

  const std::string address_ = "127.0.0.1:" + std::to_string(node_.client_port());
  client::Client client_{address_, {.connections = 1}};
  std::stop_source stop_;
};

TEST_F(Application, CallsThatWaitHoldUpNoOthersAndOvertakeNone) {
  ASSERT_TRUE(client_.register_topic("quiet").get());
  auto never = client_.fetch("quiet", "0", {.wait = 5min});
  auto next = client_.fetch("logs", "10", {.wait = 5min});
  EXPECT_EQ(client_.append("logs", "x").get(), 10u);
  EXPECT_EQ(next.get().value()[0].value, "x");
  client_.put("logs", "y");
  client_.commit("logs", "billing", 11);
  EXPECT_EQ(client_.read("logs", "billing", {.wait = 5min}).get().value()[0].value, "y");
  EXPECT_FALSE(never.ready());
  client_ = client::Client(address_);
  EXPECT_FALSE(never.get());
}

TEST_F(Application, HasTypedCalls) {
  EXPECT_EQ(client_.end("logs").get(), 10u);
  EXPECT_EQ(client_.expect("logs", 10, "x").get(), 10u);
  EXPECT_EQ(client_.expect("logs", 10, "x").get().error().message(),
            "topic logs: unexpected end of the topic: the topic ends at 11");
  EXPECT_EQ(client_.trim("logs", 5).get(), 4u);
  ASSERT_TRUE(client_.register_topic("more", "partitions=3").get());
  EXPECT_EQ(client_.topics().get()->topics.at(0).name, "logs");
  EXPECT_EQ(client_.topics("logs").get()->topics.at(0).partitions, 3u);
  EXPECT_EQ(client_.groups("logs").get()->at(0).lag, 7u);
}

TEST_F(Application, FlushEndsTheLingerAndAFenceTheProducer) {
  client::Producer producer(address_, {.linger = 1h, .token = 7});
  producer.send("logs", {"x"});
  EXPECT_TRUE(producer.flush(kTimeout));
  EXPECT_EQ(client_.fence("logs", 8).get(), 11u);
  producer.send("logs", {"y"});
  EXPECT_EQ(producer.flush(kTimeout).error().kind, client::ErrorKind::kFenced);
  EXPECT_EQ(client_.end("logs").get(), 11u);
}

TEST_F(Application, AStrayLeaseIsRefusedAndAQueueReadsAgainWhereItStood) {
  ASSERT_EQ(node_.request("COMMIT logs billing 2"), "OK 2");
  ASSERT_EQ(node_.request("SEEK logs placed 5"), "OK 5");
  node_.kill_hard();
  node_.start_and_wait();
  const std::string refusal = "ERR refused: the group is read with READ; QUEUE makes it a work queue";
  EXPECT_EQ(node_.request("LEASE logs billing"), refusal);
  EXPECT_THAT(node_.request("LEASE logs placed"), testing::StartsWith("OK 5 1"));
  for (const std::uint64_t first : {2u, 4u}) {
    ASSERT_EQ(node_.request("QUEUE logs billing"), "OK");
    EXPECT_EQ(client_.lease("logs", "billing", {.max_records = 2}).get().value()[0].offset, first);
    ASSERT_TRUE(client_.ack("logs", "billing", {&first, 1}).get());
    ASSERT_EQ(node_.request("QUEUE logs billing off"), "OK");
    EXPECT_EQ(node_.request("LEASE logs billing"), refusal);
    EXPECT_EQ(client_.read("logs", "billing", {.max_records = 1}).get().value()[0].offset, first + 1);
  }
}

TEST_F(Application, AConsumerCommitsWhatIsDoneWhenItStopsOrThrows) {
  client::Consumer consumer(client_, {.topic = "logs", .group = "billing"});
  std::string seen;
  const auto handle = [&](const client::Record& record, std::uint32_t) {
    seen += record.value;
    if (record.offset == 2) stop_.request_stop();
    if (record.offset == 6) throw std::out_of_range("of the program");
  };
  EXPECT_TRUE(consumer.run(stop_.get_token(), handle));
  EXPECT_EQ(committed(), 3u);
  EXPECT_THROW((void)consumer.run({}, handle), std::out_of_range);
  EXPECT_EQ(committed(), 6u);
  EXPECT_THROW((void)client::Consumer(client_, {.topic = "logs", .positions = {{0, 5}}}).run({}, handle),
               std::out_of_range);
  EXPECT_EQ(seen, "012345656");
  EXPECT_EQ(client::Consumer(client_, {.topic = "none"}).run({}, handle).error().message(),
            "topic none: topic not found");
}

TEST_F(Application, LoopsOverManyPartitionsLeaveTheConnectionsThatWaitToOthers) {
  ASSERT_TRUE(client_.register_topic("wide", "partitions=200").get());
  ASSERT_TRUE(client_.put("wide#199", "last").get());
  const auto stop_at_a_record = [this](const client::Record& record) {
    EXPECT_EQ(record.value, "last");
    EXPECT_LT(node_.metrics().at("connections"), 10);
    return stop_.request_stop();
  };
  EXPECT_TRUE(
      client::Consumer(client_, {.topic = "wide", .group = "billing"})
          .run(stop_.get_token(), [&](const client::Record& record, std::uint32_t) { stop_at_a_record(record); }));
  stop_ = {};
  EXPECT_TRUE(client::Worker(client_, {.topic = "wide", .group = "mail"}).run(stop_.get_token(), stop_at_a_record));
}

TEST_F(Application, AWorkerKeepsItsLeasesAndFinishesThemAtAStop) {
  ASSERT_TRUE(client_.queue("logs", "mail", "inflight=1").get());
  std::string seen;
  client::Worker worker(client_, {.topic = "logs", .group = "mail", .visible = 1500ms});
  EXPECT_TRUE(worker.run(stop_.get_token(), [&](const client::Record& record) {
    seen += record.value;
    if (record.offset == 2) {
      stop_.request_stop();
      EXPECT_TRUE(client_.lease("logs", "mail", {.wait = 2s}).get()->empty()) << "it is still this worker's";
    }
    return record.offset != 1 || record.tries > 1;
  }));
  EXPECT_EQ(seen, "0112");
  EXPECT_EQ(committed(), 3u);
}

TEST_F(Application, AWorkerHasNoOtherRecordDuringALastAttempt) {
  ASSERT_TRUE(client_.register_topic("jobs", "partitions=3").get());
  for (const char* partition : {"jobs", "jobs#1", "jobs#2"}) {
    ASSERT_TRUE(client_.queue(partition, "mail", "tries=2").get());
    for (int i = 0; i < 8; ++i) ASSERT_TRUE(client_.put(partition, i % 3 == 0 ? "fails" : "fine").get());
  }
  std::atomic<int> started = 0;
  std::atomic<int> finished = 0;
  client::Worker worker(client_, {.topic = "jobs", .group = "mail", .threads = 4});
  EXPECT_TRUE(worker.run(stop_.get_token(), [&](const client::Record& record) {
    const int before = started++;
    const bool began_alone = finished == before;
    EXPECT_TRUE(client_.put("logs", "work that takes a moment").get());
    EXPECT_TRUE(record.tries == 1 || (began_alone && started == before + 1));
    if (++finished == 24 + 9) stop_.request_stop();
    return record.value == "fine" || record.tries == 2;
  }));
}

}  // namespace
}  // namespace walrus::test
