// When a node sends a producer to the leader, instead of forwarding its batch.
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "storage/record_batch.h"
#include "tests/unit/kafka/kafka_fixture.h"

namespace walrus::kafka {
namespace {

using metadata::Degradation;

std::string text_of(KafkaError error) { return std::to_string(std::to_underlying(error)); }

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
    return produce(leader, is_idempotent ? 0 : -1, 8).topics.at(0).partitions.at(0).error;
  }
  /// "node@host:port", "none", or the error if it is not NOT_LEADER_OR_FOLLOWER.
  std::string hint_for(std::uint64_t leader, std::int32_t sequence = -1) {
    const ProduceResponse response = produce(leader, sequence, ProduceResponse::kHintsSince);
    const ProduceResponse::Partition& refused = response.topics.at(0).partitions.at(0);
    if (refused.error != KafkaError::kNotLeaderOrFollower) return text_of(refused.error);
    if (!refused.leader || !response.leaders) return "none";
    const MetadataResponse::Node& node = response.leaders->at(0);
    EXPECT_EQ(refused.leader->id, node.id);
    return std::to_string(node.id) + "@" + node.host + ":" + std::to_string(node.port);
  }
  ProduceResponse produce(std::uint64_t leader, std::int32_t sequence, std::int16_t version) {
    const bool leads_first = cluster_.view()->find_partition("logs")->last().leader == NodeId(leader);
    storage::BatchBuilder builder;
    if (sequence >= 0) builder.set_producer(producer_, 0, sequence);
    builder.add("record", 1'000);
    const std::string batch = builder.finish(Offset(0));
    const ProduceRequest request{
        .acks = -1,
        .topics = {{.name = "logs", .partitions = {{.index = leads_first ? 0 : 1, .records = Bytes{batch}}}}}};
    return version > 8 ? ask_flexible<ProduceResponse>(0, version, request) : ask<ProduceResponse>(0, version, request);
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

TEST_F(KafkaRedirects, NameTheLeaderOnceSoThatAClientWhichIgnoresItAsksForMetadata) {
  degrade(Degradation::kStarved);
  EXPECT_EQ(hint_for(2), "2@host2:9092");
  EXPECT_EQ(hint_for(2), "none");
  caller_.produce_order = std::make_shared<ProduceOrder>();
  EXPECT_EQ(hint_for(2), "2@host2:9092") << "another connection";
}

TEST_F(KafkaRedirects, NameNoLeaderThatIsDegraded) {
  set_state(2, metadata::NodeState::kUp, Degradation::kStarved);
  settle();
  EXPECT_EQ(hint_for(2, 5), text_of(KafkaError::kNotEnoughReplicas));
}

TEST_F(KafkaRedirects, LetAProducerWhoseStartIsRefusedRetryHere) {
  EXPECT_EQ(hint_for(1, 5), "1@host1:9092");
  EXPECT_EQ(hint_for(1, 5), text_of(KafkaError::kNone));
}

}  // namespace
}  // namespace walrus::kafka
