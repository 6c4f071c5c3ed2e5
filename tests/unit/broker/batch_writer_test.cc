// Batches for topics of several shards in one call.
#include "broker/batch_writer.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/broker/broker_fixture.h"

namespace walrus::broker {
namespace {

class BatchWriterTest : public BrokerTest {
 protected:
  BatchWriterTest() {
    directory_.shards = {{&loop_, &node(1).broker}, {&loop_, &node(2).broker}};  // a node would have one for each shard
  }
  static BatchWriter::Write write_to(const std::string& topic, std::uint32_t records) {
    storage::BatchBuilder builder;
    for (std::uint32_t i = 0; i < records; ++i) builder.add("x", 1);
    auto batch = storage::CheckedBatch::check(builder.finish(Offset(0)), {});
    EXPECT_TRUE(batch);
    return {.partition = topic, .batch = finished_batch(*std::move(batch))};
  }
  /// The answer to one call: offsets, or the texts of errors.
  std::shared_ptr<std::vector<std::string>> write(std::vector<BatchWriter::Write> writes) {
    auto answer = std::make_shared<std::vector<std::string>>();
    writer_.write(std::move(writes), [answer](const std::vector<Result<Offset>>& firsts) {
      answer->emplace_back("answered");
      for (const Result<Offset>& first : firsts) {
        answer->push_back(first ? std::to_string(first->value()) : first.error().message());
      }
    });
    return answer;
  }

  ShardDirectory directory_;
  BatchWriter writer_{loop_, directory_};
};

TEST_F(BatchWriterTest, EachBatchHasItsResultInTheOrderOfTheWrites) {
  const std::vector<std::string> topics{"a", "b", "c", "d", "e", "f"};
  std::set<std::uint32_t> shards;
  for (const std::string& topic : topics) {
    create(topic);
    shards.insert(directory_.shard_of(topic));
  }
  ASSERT_EQ(shards.size(), 2u);
  std::vector<BatchWriter::Write> first;
  std::vector<BatchWriter::Write> second;
  for (std::uint32_t i = 0; i < topics.size(); ++i) {
    first.push_back(write_to(topics[i], i + 1));
    second.push_back(write_to(topics[i], 1));
  }
  second.push_back(write_to("none", 1));
  second.push_back(write_to("a", 2));
  const auto firsts = write(std::move(first));
  const auto seconds = write(std::move(second));
  const auto nothing = write({});
  EXPECT_TRUE(nothing->empty()) << "answered within the call";
  settle();
  EXPECT_EQ(*firsts, (Replies{"answered", "0", "0", "0", "0", "0", "0"}));
  EXPECT_EQ(*seconds, (Replies{"answered", "1", "2", "3", "4", "5", "6", "topic not found", "2"}));
  EXPECT_EQ(*nothing, Replies{"answered"});
}

}  // namespace
}  // namespace walrus::broker
