// Answers to APPEND, EXPECT and MPUT, at the leader's node and through another one.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "protocol/record.h"
#include "storage/record_batch.h"
#include "tests/unit/broker/broker_fixture.h"

namespace walrus::broker {
namespace {

using namespace std::chrono_literals;
using protocol::Verb;

class Writes : public BrokerTest {
 protected:
  Writes() : BrokerTest(2, 100) { topic_ = create("logs"); }

  void append(std::size_t at, std::string_view payload) { submit(at, Verb::kAppend, "logs", payload); }
  void write(std::size_t at, Verb verb, std::string_view payload, protocol::WriteOptions options) {
    text::execute(node(at).broker, {.verb = verb, .topic = "logs", .payload = payload, .arguments = options}, client_,
                  next_slot_++);
    node(at).broker.flush();
  }
  void expect(std::size_t at, std::uint64_t end, std::string_view payload) {
    write(at, Verb::kExpect, payload, {.records = 1, .expected_end = Offset(end)});
  }
  void mput(std::size_t at, const std::vector<protocol::Record>& records, std::optional<Offset> end = {}) {
    std::string body;
    for (const protocol::Record& record : records) ASSERT_TRUE(protocol::append_record(body, record));
    write(at, Verb::kMput, body, {.records = static_cast<std::uint32_t>(records.size()), .expected_end = end});
  }
  static protocol::Record record(std::string_view value) { return {.value = value}; }
  /// All batches of the topic's first segment.
  std::vector<std::string> batches() {
    std::vector<std::string> found;
    const auto leader = static_cast<std::size_t>(topic_->last().leader.value());
    segment(leader, *topic_, 0)
        ->read(Offset(0), segment(leader, *topic_, 0)->end(), 1 << 20, [&](Result<storage::Batches> read) {
          ASSERT_TRUE(read);
          for (const SharedBytes& batch : *read) found.emplace_back(batch.view());
        });
    run();
    return found;
  }

  metadata::PartitionPtr topic_;
};

TEST_F(Writes, AnAppendIsAnsweredWithItsOffset) {
  for (const std::size_t at : {1u, 2u, 1u}) append(at, "x");
  settle();
  EXPECT_EQ(replies().size(), 3u);
  std::vector<std::string> sorted = replies();
  std::ranges::sort(sorted);
  EXPECT_EQ(sorted, (Replies{"OK 0", "OK 1", "OK 2"}));
}

TEST_F(Writes, PutsAndAppendsShareBatches) {
  put(1, "logs", "a");
  append(1, "b");
  put(1, "logs", "c");
  append(1, "d");
  settle();
  EXPECT_EQ(replies(), (Replies{"OK", "OK 1", "OK", "OK 3"}));
}

TEST_F(Writes, AnExpectedEndDecides) {
  for (const std::size_t at : {1u, 2u}) {
    SCOPED_TRACE(at);
    client_->answers.clear();
    const std::uint64_t end = at - 1;
    expect(at, end, "first");
    settle();
    expect(at, end, "second");
    settle();
    EXPECT_EQ(replies(), (Replies{"OK " + std::to_string(end),
                                  "ERR unexpected end of the topic: the topic ends at " + std::to_string(end + 1)}));
  }
}

TEST_F(Writes, ARefusedConditionLeavesTheWritesAroundItInOrder) {
  for (const std::size_t at : {1u, 2u}) {
    SCOPED_TRACE(at);
    client_->answers.clear();
    const std::uint64_t end = at == 1 ? 0 : 3;
    append(at, "a");
    expect(at, end, "never");
    append(at, "b");
    expect(at, end + 2, "c");
    settle();
    EXPECT_EQ(replies(), (Replies{"OK " + std::to_string(end),
                                  "ERR unexpected end of the topic: the topic ends at " + std::to_string(end + 1),
                                  "OK " + std::to_string(end + 1), "OK " + std::to_string(end + 2)}));
  }
}

TEST_F(Writes, ThousandsOfRefusalsInOneGoAreAnswered) {
  append(1, "x");
  settle();
  for (int i = 0; i < 20'000; ++i) expect(1, 99, "never");
  settle();
  ASSERT_EQ(replies().size(), 20'001u);
  EXPECT_EQ(replies().back(), "ERR unexpected end of the topic: the topic ends at 1");
}

TEST_F(Writes, ManyRecordsAreOneBatchWithKeysHeadersAndTime) {
  put(1, "logs", "before");
  mput(1, {record("plain"),
           {.key = "k", .headers = {{.name = "h", .value = "1"}}, .value = "keyed"},
           {.key = "", .value = ""}});
  put(1, "logs", "later");
  settle();
  EXPECT_EQ(replies(), (Replies{"OK", "OK 1", "OK"}));
  const auto stored = batches();
  ASSERT_EQ(stored.size(), 3u);
  storage::BatchReader reader(stored[1]);
  EXPECT_EQ(reader.header().base_offset, Offset(1));
  EXPECT_EQ(reader.header().records, 3u);
  EXPECT_EQ((**reader.next()).value, "plain");
  const auto keyed = reader.next();
  EXPECT_EQ((*keyed)->key, "k");
  EXPECT_EQ((*keyed)->timestamp_ms, loop_.wall_ms());
  EXPECT_EQ((**reader.next()).key, "");
}

TEST_F(Writes, ManyRecordsGoThroughAnotherNodeWhole) {
  const std::size_t other = topic_->last().leader == NodeId(1) ? 2 : 1;
  mput(other, {record("a"), record("b")});
  mput(other, {record("c")}, Offset(2));
  mput(other, {record("never"), record("never")}, Offset(2));
  settle();
  EXPECT_EQ(replies(), (Replies{"OK 0", "OK 2", "ERR unexpected end of the topic: the topic ends at 3"}));
  EXPECT_EQ(batches().size(), 2u);
}

TEST_F(Writes, MoreRecordsThanASegmentTakesGoToASegmentOfTheirOwn) {
  put(1, "logs", "first");
  settle();
  mput(1, std::vector(150, record("x")));
  settle();
  append(1, "later");
  settle();
  EXPECT_EQ(replies(), (Replies{"OK", "OK 1", "OK 151"}));
}

TEST_F(Writes, ATopicWithABoundIsWrittenAsSlowlyAndNothingIsRefused) {
  limit_bytes_per_second("logs", 10'000);
  put(1, "logs", "first");
  settle();
  for (int i = 1; i < 100; ++i) put(1, "logs", std::string(1000, 'x'));
  const auto run_seconds = [&](int seconds) {
    for (int i = 0; i < 20 * seconds; ++i) settle(), world_.run_for(std::chrono::milliseconds(50));
  };
  run_seconds(5);
  EXPECT_GE(replies().size(), 40u);
  EXPECT_LE(replies().size(), 65u);
  run_seconds(7);  // longer in total than a request may wait for a leader
  EXPECT_EQ(replies(), Replies(100, "OK"));
}

TEST_F(Writes, WhatIsHeldForABoundOutlastsAChangeOfTheMetadata) {
  limit_bytes_per_second("logs", 1000);
  put(1, "logs", std::string(12'000, 'x'));
  settle();
  put(1, "logs", "held for twelve seconds");
  world_.run_for(limits::kLeaderWaitTimeout + 1s);
  create("another");
  settle();
  EXPECT_EQ(replies(), Replies{"OK"});
  world_.run_for(8s);
  settle();
  EXPECT_EQ(replies(), Replies(2, "OK"));
}

TEST_F(Writes, ABoundDoesNotHoldWritesForALeaderThatIsAway) {
  limit_bytes_per_second("logs", 1000);
  const auto leader = static_cast<std::size_t>(topic_->last().leader.value());
  network_.cut(NodeId(leader));
  for (int i = 0; i < 3; ++i) {
    put(3 - leader, "logs", std::string(2'000, 'x'));
    settle();
  }
  world_.run_for(limits::kLeaderWaitTimeout + 1s);
  EXPECT_EQ(replies().size(), 3U);
  for (const std::string& reply : replies()) EXPECT_TRUE(reply.starts_with("ERR timed out")) << reply;
}

TEST_F(Writes, WhatIsHeldForABoundOutlastsARoll) {
  limit_bytes_per_second("logs", 1000);
  const std::string value(200, 'x');
  const std::vector<protocol::Record> records(60, record(value));  // segments have 100
  mput(1, records);
  settle();
  mput(1, records);
  for (int i = 0; i < 15; ++i) settle(), world_.run_for(1s);
  settle();
  EXPECT_EQ(replies(), (Replies{"OK 0", "OK 60"}));
}

struct GoneClient : Client {
  bool gone() const override { return true; }
};

TEST_F(Writes, OfClientsThatHaveGoneAreNotWrittenToATopicWithABound) {
  limit_bytes_per_second("logs", 1000);
  const auto here = std::exchange(client_, std::make_shared<GoneClient>());
  const auto leader = static_cast<std::size_t>(topic_->last().leader.value());
  for (int i = 0; i < 200; ++i) {
    put(leader, "logs", std::string(1000, 'x'));
    expect(leader, 0, std::string(1000, 'x'));
  }
  settle();
  client_ = here;
  put(leader, "logs", "x");
  for (int i = 0; i < 10; ++i) settle(), world_.run_for(1s);
  EXPECT_EQ(replies(), Replies{"OK"});
}

TEST_F(Writes, AHigherBoundCountsAtOnce) {
  limit_bytes_per_second("logs", 1000);
  put(1, "logs", std::string(12'000, 'x'));
  settle();
  put(1, "logs", "held for twelve seconds");
  settle();
  limit_bytes_per_second("logs", 10'000);
  settle();
  put(1, "logs", "held for a moment");
  settle();
  world_.run_for(1s);
  settle();
  EXPECT_EQ(replies(), Replies(3, "OK"));
}

}  // namespace
}  // namespace walrus::broker
