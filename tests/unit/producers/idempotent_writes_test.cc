// Idempotent producers as clients see them: a repeated write is stored once, whether or not the first one succeeded.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/record.h"
#include "tests/unit/broker/broker_fixture.h"

namespace walrus::broker {
namespace {

using namespace std::chrono_literals;
using protocol::Verb;

class ProducersTest : public BrokerTest {
 protected:
  ProducersTest() : BrokerTest(3, 10) { create("logs"); }

  /// The answer to PRODUCER, as a stamp with the first sequence.
  ProducerStamp hello(std::size_t at, std::string_view name) {
    const std::uint64_t slot = next_slot_++;
    text::execute(node(at).broker, {.verb = Verb::kProducer, .name = name}, client_, slot);
    settle();
    const std::string answer = client_->answers.at(slot);
    const auto request = protocol::parse_request("MPUT logs 1 producer=" + answer.substr(3) + ":0\n" + body(1));
    EXPECT_TRUE(request) << answer;
    return request ? *request->get<protocol::WriteOptions>().producer : ProducerStamp{};
  }
  static std::string body(std::uint32_t records) {
    std::string bytes;
    for (std::uint32_t i = 0; i < records; ++i) {
      EXPECT_TRUE(protocol::append_record(bytes, {.value = "x"}));
    }
    return bytes;
  }
  std::uint64_t send(std::size_t at, const ProducerStamp& stamp, std::uint32_t records = 1) {
    const std::string bytes = body(records);
    const protocol::WriteOptions options{.records = records, .producer = stamp};
    text::execute(node(at).broker, {.verb = Verb::kMput, .topic = "logs", .payload = bytes, .arguments = options},
                  client_, next_slot_);
    node(at).broker.flush();
    return next_slot_++;
  }
  std::string write(std::size_t at, const ProducerStamp& stamp, std::uint32_t records = 1) {
    const std::uint64_t slot = send(at, stamp, records);
    wait();
    return client_->answers.contains(slot) ? client_->answers.at(slot) : "no answer";
  }
  /// Long enough for retries.
  void wait() {
    for (int i = 0; i < 40; ++i) {
      settle();
      world_.run_for(20ms);
    }
  }
  static ProducerStamp at(ProducerStamp stamp, std::uint32_t sequence) {
    stamp.sequence = sequence;
    return stamp;
  }
  std::size_t leader() {
    return static_cast<std::size_t>(cluster_.view()->find_partition("logs")->last().leader.value());
  }
  std::size_t segments() { return cluster_.view()->find_partition("logs")->segments.size(); }
};

struct TiredClient : Client {
  bool gone() const override { return left; }
  bool left = false;
};

TEST_F(ProducersTest, ARepeatedBatchCountsOnceForATopicsByteRate) {
  const ProducerStamp stamp = hello(1, "billing");
  limit_bytes_per_second("logs", 100);  // a batch has about 70
  constexpr std::uint32_t kBatches = 8;
  const auto first = std::make_shared<TiredClient>();
  const auto second = std::exchange(client_, first);
  for (std::uint32_t i = 0; i < kBatches; ++i) send(1, at(stamp, i));
  settle();
  first->left = true;
  client_ = second;
  std::vector<std::uint64_t> slots;
  for (std::uint32_t i = 0; i < kBatches; ++i) slots.push_back(send(1, at(stamp, i)));
  for (int i = 0; i < 80; ++i) settle(), world_.run_for(100ms);  // 800 bytes: enough for 11 batches, not for 16
  for (const std::uint64_t slot : slots) EXPECT_EQ(reply(slot).substr(0, 2), "OK");
}

TEST_F(ProducersTest, EachInstanceOfANameGetsItsOwnEpoch) {
  const ProducerStamp first = hello(1, "billing");
  const ProducerStamp second = hello(2, "billing");
  const ProducerStamp other = hello(3, "shipping");
  EXPECT_EQ(first.id, second.id);
  EXPECT_EQ(second.epoch, first.epoch + 1);
  EXPECT_NE(other.id, first.id);
}

TEST_F(ProducersTest, ARepeatedWriteGetsTheSameAnswerThroughAnyNode) {
  const ProducerStamp stamp = hello(1, "billing");
  EXPECT_EQ(write(1, at(stamp, 0), 2), "OK 0");
  EXPECT_EQ(write(2, at(stamp, 2), 1), "OK 2");
  for (const std::size_t node : {1u, 2u, 3u}) {
    EXPECT_EQ(write(node, at(stamp, 0), 2), "OK 0");
    EXPECT_EQ(write(node, at(stamp, 2), 1), "OK 2");
  }
  EXPECT_EQ(write(3, at(stamp, 3), 1), "OK 3");
}

TEST_F(ProducersTest, AGapAndAnUnknownProducerAreRefused) {
  const ProducerStamp stamp = hello(1, "billing");
  EXPECT_EQ(write(1, at(stamp, 0)), "OK 0");
  EXPECT_EQ(write(1, at(stamp, 2)), "ERR out of sequence: 1 is the next");
  ProducerStamp nobody = stamp;
  nobody.id = ProducerId(stamp.id.value() + 1);
  EXPECT_EQ(write(2, nobody), "ERR unknown producer: start again with PRODUCER");
  ProducerStamp from_the_future = stamp;
  ++from_the_future.epoch;
  EXPECT_EQ(write(2, from_the_future), "ERR unknown producer: start again with PRODUCER");
  EXPECT_EQ(write(2, at(stamp, 1)), "OK 1");
}

TEST_F(ProducersTest, AnOlderInstanceIsFenced) {
  const ProducerStamp old = hello(1, "billing");
  EXPECT_EQ(write(1, at(old, 0)), "OK 0");
  const ProducerStamp young = hello(2, "billing");
  EXPECT_EQ(write(1, at(old, 1)), "ERR producer fenced: a newer instance has its name");
  EXPECT_EQ(write(2, at(young, 0)), "OK 1");
}

TEST_F(ProducersTest, ANodeThatHasNotHeardOfTheProducerAsksBeforeItRefuses) {
  node(2).metadata.hold_back(true);
  const ProducerStamp stamp = hello(1, "billing");
  EXPECT_EQ(write(2, at(stamp, 0)), "OK 0");
}

TEST_F(ProducersTest, ALostAnswerIsRepairedByTheNodeItself) {
  const ProducerStamp stamp = hello(1, "billing");
  EXPECT_EQ(write(1, at(stamp, 0)), "OK 0");
  const std::size_t other = leader() == 2 ? 3 : 2;
  network_.lose_next_reply(NodeId(leader()));
  EXPECT_EQ(write(other, at(stamp, 1), 3), "OK 1");
  EXPECT_EQ(write(1, at(stamp, 4)), "OK 4");
}

TEST_F(ProducersTest, ARepetitionIsAnsweredOnlyOnceTheFirstTryIsCommitted) {
  const ProducerStamp stamp = hello(1, "billing");
  EXPECT_EQ(write(leader(), at(stamp, 0)), "OK 0");
  const std::uint64_t first = send(leader(), at(stamp, 1));
  const std::uint64_t again = send(leader(), at(stamp, 1));
  run();
  EXPECT_FALSE(client_->answers.contains(first));
  EXPECT_FALSE(client_->answers.contains(again));
  settle();
  EXPECT_EQ(client_->answers.at(first), "OK 1");
  EXPECT_EQ(client_->answers.at(again), "OK 1");
}

/// Simulator scenario F15 on one topic: each leader knows the writes from before its roll.
TEST_F(ProducersTest, AWriteIsRecognizedAcrossRolls) {
  const ProducerStamp stamp = hello(1, "billing");
  for (std::uint32_t i = 0; i < 60; ++i) {
    const std::string answer = "OK " + std::to_string(i);
    ASSERT_EQ(write(1 + i % 3, at(stamp, i)), answer);
    ASSERT_EQ(write(1 + (i + 1) % 3, at(stamp, i)), answer) << "tried again";
    if (i > 2) {
      ASSERT_EQ(write(1 + i % 3, at(stamp, i - 2)), "OK " + std::to_string(i - 2)) << "an older one";
    }
  }
  EXPECT_GE(segments(), 6u);
}

TEST_F(ProducersTest, PipelinedWritesKeepTheirOrderAcrossARoll) {
  const ProducerStamp stamp = hello(1, "billing");
  std::vector<std::uint64_t> slots;
  slots.reserve(50);
  for (std::uint32_t i = 0; i < 50; ++i) slots.push_back(send(2, at(stamp, i)));
  wait();
  for (std::uint32_t i = 0; i < 50; ++i) EXPECT_EQ(client_->answers[slots[i]], "OK " + std::to_string(i));
}

TEST_F(ProducersTest, PlainPutsInBetweenChangeNothing) {
  const ProducerStamp stamp = hello(1, "billing");
  for (std::uint32_t i = 0; i < 20; ++i) {
    put(1, "logs", "plain");
    wait();
    EXPECT_EQ(write(1, at(stamp, i)), "OK " + std::to_string(2 * i + 1));
  }
}

TEST_F(ProducersTest, TheNextLeaderGetsTheProducersBeforeAWriteNeedsThem) {
  const ProducerStamp stamp = hello(1, "billing");
  const std::size_t old_leader = leader();
  for (std::uint32_t i = 0; i < 10; ++i) ASSERT_EQ(write(1, at(stamp, i)), "OK " + std::to_string(i));
  ASSERT_NE(leader(), old_leader);
  network_.cut(NodeId(old_leader));  // the only holder
  EXPECT_EQ(write(leader(), at(stamp, 9)), "OK 9");
}

TEST_F(ProducersTest, AWriteWaitsUntilEarlierBatchesCanBeRead) {
  const ProducerStamp stamp = hello(1, "billing");
  const std::size_t old_leader = leader();
  network_.cut(NodeId(old_leader));  // the only holder
  for (std::uint32_t i = 0; i < 10; ++i) ASSERT_EQ(write(old_leader, at(stamp, i)), "OK " + std::to_string(i));
  ASSERT_NE(leader(), old_leader);
  const std::uint64_t slot = send(leader(), at(stamp, 9));
  wait();
  EXPECT_FALSE(client_->answers.contains(slot));
  network_.heal(NodeId(old_leader));
  for (int i = 0; i < 3; ++i) wait();
  EXPECT_EQ(client_->answers[slot], "OK 9");
}

TEST_F(ProducersTest, ADamagedOnlyCopyOnAnotherNodeIsReportedAsDamaged) {
  const ProducerStamp stamp = hello(1, "billing");
  const std::size_t holder = leader();
  for (std::uint32_t i = 0; i < 10; ++i) ASSERT_EQ(write(1, at(stamp, i)), "OK " + std::to_string(i));
  ASSERT_NE(leader(), holder);
  const metadata::PartitionPtr topic = cluster_.view()->find_partition("logs");
  segment(holder, *topic, 0)->refuse_reads(fail(ErrorCode::kCorrupt));
  BrokerNode& other = node(leader());
  sealed::SealedReader reader(other.store, other.metadata, other.transport, NodeId(leader()));
  ErrorCode code{};
  reader.read_sealed(*topic, topic->segments.front(), Offset(0), 1 << 20, [&](auto read) { code = read.error().code; });
  settle();
  EXPECT_EQ(code, ErrorCode::kCorrupt);
}

TEST_F(ProducersTest, AfterARollThePreviousLeaderIsAskedInsteadOfTheLog) {
  const ProducerStamp stamp = hello(1, "billing");
  for (std::uint32_t i = 0; i < 10; ++i) ASSERT_EQ(write(1, at(stamp, i)), "OK " + std::to_string(i));
  ASSERT_EQ(segments(), 2u);
  const storage::SegmentKey sealed{cluster_.view()->find_partition("logs")->id, SegmentId(0)};
  for (auto& each : nodes_) {
    if (testing_fakes::FakeSegment* copy = each->store.find(sealed)) copy->rot(0);
  }
  EXPECT_EQ(write(2, at(stamp, 10)), "OK 10");
  EXPECT_EQ(write(3, at(stamp, 9)), "OK 9");
  EXPECT_EQ(write(1, at(stamp, 12)), "ERR out of sequence: 11 is the next");
}

TEST_F(ProducersTest, AProducerStaysKnownWhileOthersFillManySegments) {
  const ProducerStamp silent = hello(1, "silent");
  EXPECT_EQ(write(1, at(silent, 0)), "OK 0");
  for (std::size_t i = 0; segments() <= 70; ++i) {
    ASSERT_LT(i, 2000u);
    put(1, "logs", "x");
    if (i % 10 == 9) wait();
  }
  EXPECT_EQ(write(1, at(silent, 0)), "OK 0");
  EXPECT_EQ(write(1, at(silent, 2)), "ERR out of sequence: 1 is the next");
  EXPECT_TRUE(write(1, at(silent, 1)).starts_with("OK "));
}

class Fences : public ProducersTest {
 protected:
  std::string fence(std::size_t at, std::uint64_t token) {
    const std::uint64_t slot = next_slot_++;
    text::execute(node(at).broker, {.verb = Verb::kFence, .topic = "logs", .arguments = protocol::Token{token}},
                  client_, slot);
    node(at).broker.flush();
    wait();
    return client_->answers.contains(slot) ? client_->answers.at(slot) : "no answer";
  }
  std::string write_with_token(std::size_t at, std::uint64_t token) {
    const std::string bytes = body(1);
    const protocol::WriteOptions options{.records = 1, .token = token};
    text::execute(node(at).broker, {.verb = Verb::kMput, .topic = "logs", .payload = bytes, .arguments = options},
                  client_, next_slot_);
    node(at).broker.flush();
    wait();
    return client_->answers.at(next_slot_++);
  }
};

TEST_F(Fences, RefuseLowerTokensFromTheAnsweredOffsetOn) {
  EXPECT_EQ(write_with_token(1, 5), "OK 0");
  EXPECT_EQ(fence(2, 7), "OK 1");
  for (const std::size_t node : {1u, 2u, 3u}) {
    EXPECT_EQ(write_with_token(node, 6), "ERR fenced: the topic asks for a higher token: at least 7");
  }
  EXPECT_EQ(write_with_token(1, 7), "OK 1");
  EXPECT_EQ(write_with_token(2, 8), "OK 2");
}

TEST_F(Fences, DoNotRefuseARepeatedWrite) {
  const ProducerStamp stamp = hello(1, "billing");
  const auto write_it = [&] {
    const std::string bytes = body(1);
    const protocol::WriteOptions options{.records = 1, .token = 5, .producer = stamp};
    text::execute(node(1).broker, {.verb = Verb::kMput, .topic = "logs", .payload = bytes, .arguments = options},
                  client_, next_slot_);
    node(1).broker.flush();
    wait();
    return client_->answers.at(next_slot_++);
  };
  EXPECT_EQ(write_it(), "OK 0");
  EXPECT_EQ(fence(2, 6), "OK 1");
  EXPECT_EQ(write_it(), "OK 0") << "as its answer may have been lost";
}

TEST_F(Fences, OnlyGoUp) {
  EXPECT_EQ(fence(1, 7), "OK 0");
  EXPECT_EQ(fence(2, 7), "OK 0");
  EXPECT_EQ(fence(3, 6), "ERR fenced: the topic asks for a higher token: at least 7");
}

TEST_F(Fences, DoNotApplyToWritesWithoutAToken) {
  EXPECT_EQ(fence(1, 7), "OK 0");
  put(1, "logs", "x");
  wait();
  EXPECT_EQ(replies().back(), "OK");
}

TEST_F(Fences, AreKnownToALeaderWhoseViewIsLate) {
  const std::size_t other = leader() == 1 ? 2 : 1;
  node(leader()).metadata.hold_back(true);
  const std::uint64_t slot = next_slot_++;
  text::execute(node(other).broker, {.verb = Verb::kFence, .topic = "logs", .arguments = protocol::Token{7}}, client_,
                slot);
  node(other).broker.flush();
  settle();
  EXPECT_FALSE(client_->answers.contains(slot)) << "the leader may still take lower tokens";
  node(leader()).metadata.hold_back(false);
  wait();
  EXPECT_EQ(client_->answers.at(slot), "OK 0");
}

TEST_F(Fences, HaveAnUnknownOutcomeOnceTheTokenIsRaised) {
  const std::size_t other = leader() == 1 ? 2 : 1;
  network_.cut(NodeId(leader()));
  const std::string unknown = "ERR outcome unknown: ";
  EXPECT_EQ(fence(other, 7), "no answer");
  world_.run_for(limits::kLeaderWaitTimeout);
  EXPECT_EQ(cluster_.view()->find_partition("logs")->token, 7u);
  EXPECT_TRUE(replies().back().starts_with(unknown)) << replies().back();
  EXPECT_EQ(fence(other, 8), "no answer");
  node(other).broker.stop(1s, [](const Status&) {});
  EXPECT_EQ(cluster_.view()->find_partition("logs")->token, 8u);
  ASSERT_EQ(replies().size(), 2u);
  EXPECT_TRUE(replies().back().starts_with(unknown)) << replies().back();
}

TEST_F(Fences, FailForTopicsThatDoNotExist) {
  text::execute(node(1).broker, {.verb = Verb::kFence, .topic = "none", .arguments = protocol::Token{7}}, client_, 0);
  node(1).broker.flush();
  settle();
  EXPECT_EQ(replies(), (Replies{"ERR topic not found"}));
}

}  // namespace
}  // namespace walrus::broker
