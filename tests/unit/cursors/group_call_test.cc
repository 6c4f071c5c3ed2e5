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
  write_call({.verb = GroupCall::Verb::kEndTurn, .queue = {.busy = true, .user = user}}, message);
  const auto call = read_call(message);
  ASSERT_TRUE(call && call->queue.user);
  EXPECT_EQ(*call->queue.user, *user);
  EXPECT_TRUE(call->queue.busy);
  EXPECT_TRUE(group_response_from(group_reply({.last_attempt = true})).value().last_attempt);
  message.set_user("\xff");
  EXPECT_FALSE(read_call(message));
}

TEST(GroupCall, ABatchThatIsWantedWholeTravelsAsItIs) {
  const SharedBytes batch = large_batch();
  const GroupResponse answer{.first = Offset(100), .next = Offset(1100), .end = Offset(1100), .batches = {batch}};
  EXPECT_EQ(group_reply(answer).body.data(), batch.data());
}

}  // namespace
}  // namespace walrus::cursors
