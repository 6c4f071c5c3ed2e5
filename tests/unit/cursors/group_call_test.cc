#include "cursors/group_call.h"

#include <gtest/gtest.h>

#include <memory>

#include "peer.pb.h"
#include "storage/record_batch.h"

namespace walrus::cursors {
namespace {

/// Records 100 to 1099, of a kilobyte each.
SharedBytes large_batch() {
  const storage::RecordHeader header{.key = "name", .value = "value"};
  storage::BatchBuilder builder;
  for (int i = 0; i < 1000; ++i) builder.add("key", std::string(1000, 'x') + std::to_string(i), {&header, 1}, 5000 + i);
  return SharedBytes(builder.finish(Offset(100)));
}

TEST(GroupCall, AFewRecordsOutOfALargeBatchTravelAlone) {
  const GroupResponse answer{
      .first = Offset(107), .next = Offset(109), .end = Offset(1100), .batches = {large_batch()}};
  const io::Message reply = group_reply(answer);
  EXPECT_LT(reply.body.size(), 3000u);
  const auto received = group_response_from(reply);
  ASSERT_TRUE(received);
  EXPECT_EQ(received->first, Offset(107));
  EXPECT_EQ(received->next, Offset(109));
  ASSERT_EQ(received->batches.size(), 1u);
  storage::BatchReader reader(received->batches.front().view());
  for (int i = 7; i < 9; ++i) {
    const auto record = reader.next().value();
    ASSERT_TRUE(record);
    EXPECT_EQ(record->offset, Offset(100 + static_cast<std::uint64_t>(i)));
    EXPECT_EQ(record->timestamp_ms, 5000 + i);
    EXPECT_EQ(record->key, "key");
    EXPECT_TRUE(record->value.ends_with("x" + std::to_string(i)));
    EXPECT_EQ(storage::headers_of(*record).at(0).value, "value");
  }
  EXPECT_FALSE(reader.next().value());
}

TEST(GroupCall, OneRecordOutOfManyBatchesTravelsAlone) {
  storage::Batches batches;
  storage::BatchBuilder builder;
  for (std::uint64_t base = 0; base < 2000; base += 100) {
    for (int i = 0; i < 100; ++i) builder.add(std::string(100, 'x'), 1);
    batches.emplace_back(builder.finish(Offset(base)));
  }
  const io::Message reply =
      group_reply({.first = Offset(1234), .next = Offset(1235), .end = Offset(2000), .batches = std::move(batches)});
  EXPECT_LT(reply.body.size(), 1024u);
  const auto received = group_response_from(reply);
  ASSERT_TRUE(received);
  ASSERT_EQ(received->batches.size(), 1u);
  storage::BatchReader reader(received->batches.front().view());
  EXPECT_EQ(reader.header().records, 1u);
  const auto record = reader.next().value();
  ASSERT_TRUE(record);
  EXPECT_EQ(record->offset, Offset(1234));
}

TEST(GroupCall, TheUserAndWhatConcernsLastAttemptsReachTheOtherNode) {
  const auto user = std::make_shared<const Principal>("ann", "::1", "CN=ann", true);
  peer::Group message;
  write_call({.verb = verbs::Acquire{.max_records = 1, .max_bytes = 1, .busy = true}}, message);
  EXPECT_TRUE(std::get<verbs::Acquire>(read_call(message).value().verb).busy);
  write_call({.verb = verbs::Share{.user = user}}, message);
  const auto share = std::get<verbs::Share>(read_call(message).value().verb);
  ASSERT_TRUE(share.user);
  EXPECT_EQ(*share.user, *user);
  EXPECT_TRUE(group_response_from(group_reply({.last_attempt = true})).value().last_attempt);
  message.set_user("\xff");
  EXPECT_FALSE(read_call(message));
}

/// Nodes of released versions read these numbers and fields.
TEST(GroupCall, EachVerbKeepsItsMessage) {
  constexpr metadata::LeaseHolder kHolder{.member = 7, .session = 8};
  const Offset five(5);
  const std::vector<std::pair<GroupVerb, std::string>> messages = {
      {verbs::Read{2, 3, true}, "verb: 1 records: 2 bytes: 3 advance: true"},
      {verbs::Commit{five}, "verb: 2 offset: 5"},
      {verbs::Seek{five}, "verb: 3 offset: 5"},
      {verbs::Forget{}, "verb: 4"},
      {verbs::List{}, "verb: 5"},
      {verbs::ConfigureQueue{{.visible_ms = 1, .delay_ms = 2, .max_attempts = 3, .in_flight = 4, .dead_topic = "d"}},
       R"(verb: 6 visible_ms: 1 delay_ms: 2 max_tries: 3 in_flight: 4 dead_topic: "d")"},
      {verbs::Lease{2, 3, 4, true}, "verb: 7 records: 2 bytes: 3 visible_ms: 4 busy: true"},
      {verbs::Ack{{{1, 2}, {4, 4}}}, "verb: 8 spans: 1 spans: 2 spans: 4 spans: 4"},
      {verbs::Nack{five, 2, 3}, "verb: 9 spans: 5 spans: 5 tries: 2 delay_ms: 3"},
      {verbs::Extend{five, 2, 3}, "verb: 10 spans: 5 spans: 5 tries: 2 visible_ms: 3"},
      {verbs::EndQueue{}, "verb: 11"},
      {verbs::Share{five}, "verb: 12 offset: 5"},
      {verbs::Acquire{kHolder, 2, 3, true, false},
       "verb: 13 records: 2 bytes: 3 member: 7 session: 8 whole_batches: true"},
      {verbs::Acknowledge{kHolder, {{five, five + 1, Acknowledgement::Type::kReject}}},
       "verb: 14 member: 7 session: 8 acknowledgements: 5 acknowledgements: 6 acknowledgements: 3"},
      {verbs::Release{kHolder}, "verb: 15 member: 7 session: 8"},
      {verbs::Watch{}, "verb: 16"},
      {verbs::TakeTurn{kHolder}, "verb: 17 member: 7 session: 8"},
      {verbs::EndTurn{kHolder}, "verb: 18 member: 7 session: 8"}};
  ASSERT_EQ(messages.size(), std::variant_size_v<GroupVerb>);
  for (const auto& [verb, text] : messages) {
    peer::Group sent;
    write_call({.verb = verb}, sent);
    EXPECT_EQ(sent.ShortDebugString(), text);
    peer::Group passed_on;
    write_call(read_call(sent).value(), passed_on);
    EXPECT_EQ(passed_on.ShortDebugString(), text);
  }
}

TEST(GroupCall, AnUnknownVerbAndOneWithoutItsRecordAreRefused) {
  peer::Group message;
  for (const std::uint32_t verb : {0U, 8U, 9U, 10U, 19U}) {
    message.set_verb(verb);
    const auto call = read_call(message);
    ASSERT_FALSE(call) << verb;
    EXPECT_EQ(call.error().code, verb == 0 || verb == 19 ? ErrorCode::kUnsupported : ErrorCode::kCorrupt);
  }
}

TEST(GroupCall, ABatchThatIsWantedWholeTravelsAsItIs) {
  const SharedBytes batch = large_batch();
  const GroupResponse answer{.first = Offset(100), .next = Offset(1100), .end = Offset(1100), .batches = {batch}};
  EXPECT_EQ(group_reply(answer).body.data(), batch.data());
}

}  // namespace
}  // namespace walrus::cursors
