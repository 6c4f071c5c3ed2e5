#include <gtest/gtest.h>

#include "tests/unit/kafka/kafka_fixture.h"

namespace walrus::kafka {
namespace {

class KafkaMetadata : public KafkaTest {
 protected:
  MetadataResponse ask_for(const MetadataRequest& request, std::int16_t version = 8) {
    return ask<MetadataResponse>(3, version, request);
  }
  static MetadataRequest named(std::string_view topic, bool may_create = true) {
    return {.topics = std::vector<MetadataRequest::Topic>{{topic}}, .may_create_topics = may_create};
  }
};

TEST_F(KafkaMetadata, NamesThisNodeAndItsTopics) {
  create("logs");
  create("not a Kafka name");
  const MetadataResponse response = ask_for({});
  ASSERT_EQ(response.nodes.size(), 1U);
  EXPECT_EQ(response.nodes[0].host, "host1");
  EXPECT_EQ(response.nodes[0].port, 9092);
  EXPECT_EQ(response.controller, 1);
  ASSERT_EQ(response.topics.size(), 1U) << "Kafka clients cannot name the other one";
  EXPECT_EQ(response.topics[0].name, "logs");
  ASSERT_EQ(response.topics[0].partitions.size(), 1U);
  EXPECT_EQ(response.topics[0].partitions[0].leader, 1);
  EXPECT_EQ(response.topics[0].partitions[0].in_sync, std::vector<std::int32_t>{1});
}

TEST_F(KafkaMetadata, InVersion0AnEmptyListMeansAllTopics) {
  create("logs");
  EXPECT_EQ(ask_for({.topics = std::vector<MetadataRequest::Topic>{}}, 0).topics.size(), 1U);
  EXPECT_EQ(ask_for({.topics = std::vector<MetadataRequest::Topic>{}}, 1).topics.size(), 0U);
}

TEST_F(KafkaMetadata, CreatesATopicThatIsUsed) {
  const MetadataResponse response = ask_for(named("fresh"));
  ASSERT_EQ(response.topics.size(), 1U);
  EXPECT_EQ(response.topics[0].error, KafkaError::kNone);
  EXPECT_EQ(response.topics[0].partitions.size(), 1U);
}

TEST_F(KafkaMetadata, CreatesNoTopicUnlessClientAndNodeWantIt) {
  EXPECT_EQ(ask_for(named("fresh", false)).topics[0].error, KafkaError::kUnknownTopicOrPartition);
  context_.options.creates_topics = false;
  EXPECT_EQ(ask_for(named("fresh")).topics[0].error, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(ask_for(named("no#name")).topics[0].error, KafkaError::kInvalidTopic);
  EXPECT_EQ(cluster_.view()->topic_count(), 0U);
}

TEST_F(KafkaMetadata, NamesNoLeaderWhileAPartitionCannotBeWrittenTo) {
  create("logs");
  set_state(1, metadata::NodeState::kDown);
  run();
  const MetadataResponse::Partition partition = ask_for({}).topics[0].partitions[0];
  EXPECT_EQ(partition.leader, -1);
  EXPECT_EQ(partition.error, KafkaError::kLeaderNotAvailable);
  EXPECT_EQ(partition.offline, std::vector<std::int32_t>{1});
}

TEST_F(KafkaMetadata, ListsANodeForAMomentAfterItWentDown) {
  cluster_.add_node(NodeId(2));
  cluster_.raise_level();
  ASSERT_NO_FATAL_FAILURE(set_kafka_address(2, "host2:9092"));
  for (const auto state : {metadata::NodeState::kDown, metadata::NodeState::kUp, metadata::NodeState::kDown}) {
    set_state(2, state);
    world_.run_for(DepartedNodes::kListedFor - std::chrono::seconds(1));
    EXPECT_EQ(ask_for({}).nodes.size(), 2U);
  }
  world_.run_for(std::chrono::seconds(1));
  EXPECT_EQ(ask_for({}).nodes.size(), 1U);
}

TEST_F(KafkaMetadata, CreatesNoTopicThatIsInternalToKafka) {
  EXPECT_EQ(ask_for(named("__consumer_offsets")).topics[0].error, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(cluster_.view()->topic_count(), 0U);
}

}  // namespace
}  // namespace walrus::kafka
