// Text clients read what Kafka clients have compressed, record by record, in every way that they read.
#include <gtest/gtest.h>

#include "io/message.h"
#include "peer.pb.h"
#include "protocol/record.h"
#include "tests/fakes/compressed_batch.h"
#include "tests/unit/broker/broker_fixture.h"

namespace walrus::broker {
namespace {

using namespace std::chrono_literals;
using protocol::Verb;
using Kind = protocol::Position::Kind;

constexpr std::uint64_t kRecords = 40;

std::string value_of(std::uint64_t offset) { return "value " + std::to_string(offset); }

/// Forty records over several segments, in batches of four. Each batch is compressed with one of the codecs.
class CompressedTest : public BrokerTest {
 protected:
  CompressedTest() : BrokerTest(3, 12) {
    create("logs");
    for (std::uint64_t base = 0; base < kRecords; base += 4) append(base, static_cast<storage::Codec>(base / 4 % 5));
  }

  void append(std::uint64_t base, storage::Codec codec) {
    storage::BatchBuilder builder;
    for (std::uint64_t i = 0; i < 4; ++i) builder.add(value_of(base + i), 1'700'000'000'000);
    const SharedBytes batch(compressed_batch(builder.finish(Offset(0)), codec));
    std::optional<Result<io::Message>> reply;
    for (int attempts = 0; attempts < 20 && !(reply && *reply); ++attempts) {  // a full segment rolls first
      const metadata::PartitionPtr topic = cluster_.view()->find_partition("logs");
      peer::Append request;
      request.set_topic_id(topic->id.value());
      request.set_epoch(topic->last().epoch.value());
      request.set_stream(++stream_);
      node(1).transport.call(topic->last().leader, io::make_message(peer::APPEND, request, batch), 1s,
                             [&](Result<io::Message> answer) { reply = std::move(answer); });
      settle();
      world_.run_for(100ms);
    }
    ASSERT_TRUE(reply && *reply);
  }

  std::string ask(Verb verb, std::string_view group, auto arguments) {
    text::execute(node(2).broker, {.verb = verb, .topic = "logs", .name = group, .arguments = arguments}, client_,
                  next_slot_);
    node(2).broker.flush();
    settle();
    return reply(next_slot_++);
  }

  /// Takes the records of a reply; returns the offset after the last one.
  static std::uint64_t take_records(std::string_view reply, std::uint64_t next, std::size_t bytes_before_each = 0) {
    EXPECT_TRUE(reply.starts_with("OK ")) << reply;
    reply.remove_prefix(std::min(reply.size(), reply.find('\n') + 1));
    while (!reply.empty()) {
      reply.remove_prefix(bytes_before_each);
      const auto record = protocol::take_record(reply);
      EXPECT_TRUE(record) << "malformed record";
      if (!record) break;
      EXPECT_EQ(record->position->offset, Offset(next));
      EXPECT_EQ(record->value, value_of(next));
      ++next;
    }
    return next;
  }

  std::uint64_t stream_ = 0;
};

TEST_F(CompressedTest, FetchGivesEveryRecord) {
  std::uint64_t next = 3;  // within a batch
  while (next < kRecords) {
    const std::uint64_t after =
        take_records(ask(Verb::kFetch, {}, protocol::FetchArguments{.from = {Kind::kOffset, next}}), next);
    ASSERT_GT(after, next);
    next = after;
  }
  EXPECT_EQ(next, kRecords);
}

TEST_F(CompressedTest, BatchesStayCompressedForThoseWhoAskForAllCodecs) {
  const auto codec_of = [this](bool compressed) {
    const std::string reply = ask(
        Verb::kFetch, {},
        protocol::FetchArguments{.from = {Kind::kOffset, 4},
                                 .bounds = {.form = protocol::ReadBounds::Form::kBatches, .compressed = compressed}});
    return storage::parse_batch_header(std::string_view(reply).substr(reply.find('\n') + 1)).value().codec();
  };
  EXPECT_EQ(codec_of(true), storage::Codec::kGzip);
  EXPECT_EQ(codec_of(false), storage::Codec::kNone);
}

TEST_F(CompressedTest, GetGivesEveryRecordOnce) {
  for (std::uint64_t next = 0; next < kRecords; ++next) {
    get(1 + next % 3, "logs");
    settle();
    EXPECT_EQ(replies().back(), "OK " + value_of(next));
  }
  get(1, "logs");
  settle();
  EXPECT_EQ(replies().back(), "EMPTY");
}

TEST_F(CompressedTest, AGroupReadsEveryRecordAFewAtATime) {
  std::uint64_t next = 0;
  while (next < kRecords) {
    protocol::GroupArguments what{.bounds = {.records = 3}, .advance = true};
    const std::uint64_t after = take_records(ask(Verb::kRead, "audit", what), next);
    ASSERT_GT(after, next);
    next = after;
  }
  EXPECT_EQ(next, kRecords);
}

}  // namespace
}  // namespace walrus::broker
