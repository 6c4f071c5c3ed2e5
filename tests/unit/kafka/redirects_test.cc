// When a node sends a producer to the leader, instead of forwarding its batch.
#include <gtest/gtest.h>

#include <string>

#include "storage/record_batch.h"
#include "tests/unit/kafka/kafka_fixture.h"

namespace walrus::kafka {
namespace {

using metadata::Degradation;

class KafkaRedirects : public KafkaTest {
 protected:
  KafkaRedirects() : KafkaTest(2) {
    cluster_.raise_level();
    set_kafka_address(2, "host2:9092");
    metadata::Command command;
    command.mutable_set_partitions()->set_name("logs");
    command.mutable_set_partitions()->set_count(2);
    EXPECT_TRUE(cluster_.apply(command).status);
    settle();
    producer_ = ask<InitProducerIdResponse>(22, 1, InitProducerIdRequest{}).producer_id;
  }

  KafkaError produce_for(std::uint64_t leader, bool is_idempotent = false) {
    const bool leads_first = cluster_.view()->find_partition("logs")->last().leader == NodeId(leader);
    storage::BatchBuilder builder;
    if (is_idempotent) builder.set_producer(producer_, 0, 0);
    builder.add("record", 1'000);
    const std::string batch = builder.finish(Offset(0));
    const ProduceRequest request{
        .acks = -1,
        .topics = {{.name = "logs", .partitions = {{.index = leads_first ? 0 : 1, .records = Bytes{batch}}}}}};
    return ask<ProduceResponse>(0, 8, request).topics.at(0).partitions.at(0).error;
  }

  void degrade(Degradation degradation) {
    set_state(1, metadata::NodeState::kUp, degradation);
    settle();
  }

  std::int64_t producer_ = 0;
};

TEST_F(KafkaRedirects, ComeFromANodeWithASlowMachineOrLink) {
  degrade(Degradation::kDiskSlow);
  EXPECT_EQ(produce_for(2), KafkaError::kNone);
  degrade(Degradation::kStarved);
  EXPECT_EQ(produce_for(2), KafkaError::kNotLeaderOrFollower);
  EXPECT_FALSE(caller_.stay->is_over);
  degrade(Degradation::kLinkSlow);
  EXPECT_EQ(produce_for(2), KafkaError::kNotLeaderOrFollower);
  EXPECT_TRUE(caller_.stay->is_over);
}

TEST_F(KafkaRedirects, OfAnOverloadedNodeGoOnlyToIdempotentProducers) {
  context_.is_overloaded = [] { return true; };
  EXPECT_EQ(produce_for(2), KafkaError::kNone);
  EXPECT_EQ(produce_for(1, true), KafkaError::kNone);
  EXPECT_EQ(produce_for(2, true), KafkaError::kNotLeaderOrFollower);
  context_.is_overloaded = [] { return false; };
  EXPECT_EQ(produce_for(2, true), KafkaError::kNone);
}

TEST_F(KafkaRedirects, OfAnOverloadedNodeWaitUntilClientsReconnectToANodeThatIsBack) {
  context_.is_overloaded = [] { return true; };
  for (const auto state : {metadata::NodeState::kDown, metadata::NodeState::kUp}) set_state(2, state);
  settle();
  EXPECT_EQ(produce_for(2, true), KafkaError::kNone);
  world_.run_for(DepartedNodes::kLongestReconnectPause);
  EXPECT_EQ(produce_for(2, true), KafkaError::kNotLeaderOrFollower);
}

}  // namespace
}  // namespace walrus::kafka
