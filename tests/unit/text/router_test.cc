#include "text/router.h"

#include <gtest/gtest.h>

#include <set>

#include "tests/unit/broker/broker_fixture.h"

namespace walrus::broker {
namespace {

using protocol::Verb;

/// One node of three shards, each with a loop, a store and a broker of its own.
class RouterTest : public testing::Test {
 protected:
  struct Shard {
    Shard(io::SimLoop& on, testing_fakes::FakeMetadata& cluster, testing_fakes::FakeNetwork& network,
          const ShardDirectory& directory, std::uint32_t number)
        : loop(on),
          metadata(cluster, loop),
          transport(network, NodeId(1), loop),
          broker(loop, store, metadata, transport, directory, {.self = NodeId(1), .shard = number}) {}
    io::SimLoop& loop;
    testing_fakes::FakeStore store;
    testing_fakes::FakeMetadataClient metadata;
    testing_fakes::FakeTransport transport;
    Broker broker;
  };

  RouterTest() {
    cluster_.add_node(NodeId(1));
    for (std::uint32_t k = 0; k < 3; ++k) {
      shards_.push_back(std::make_unique<Shard>(world_.make_loop("shard"), cluster_, network_, directory_, k));
      directory_.shards.push_back({&shards_[k]->loop, &shards_[k]->broker});
    }
    for (auto& shard : shards_) shard->broker.start();
    router_ = std::make_unique<text::Router>(0, directory_, [](const auto&, auto done) { done("{}"); });
  }

  void submit(Verb verb, std::string_view topic, std::string_view payload = {}) {
    router_->submit({.verb = verb, .topic = topic, .payload = payload}, client_, next_slot_++);
  }
  void settle() {
    router_->flush();
    for (int round = 0; round < 10; ++round) {
      world_.run_ready();
      for (auto& shard : shards_) shard->store.sync();
    }
  }

  io::SimWorld world_{7};
  testing_fakes::FakeMetadata cluster_;
  testing_fakes::FakeNetwork network_;
  ShardDirectory directory_;
  std::vector<std::unique_ptr<Shard>> shards_;
  std::unique_ptr<text::Router> router_;
  std::shared_ptr<Client> client_ = std::make_shared<Client>();
  std::uint64_t next_slot_ = 0;
};

TEST_F(RouterTest, CarriesRequestsToTheShardOfTheirTopicAndAnswersBack) {
  std::vector<std::string> topics;
  for (int i = 0; i < 30; ++i) topics.push_back("topic-" + std::to_string(i));
  for (const auto& topic : topics) submit(Verb::kRegister, topic);
  settle();
  for (const auto& topic : topics) submit(Verb::kPut, topic, std::string("\0 of ", 5) + topic);
  settle();
  for (const auto& topic : topics) submit(Verb::kGet, topic);
  settle();
  Replies expected(60, "OK");
  for (const auto& topic : topics) expected.push_back("OK " + std::string("\0 of ", 5) + topic);
  EXPECT_EQ(client_->replies(), expected);
  for (auto& shard : shards_) EXPECT_GT(shard->store.size(), 0u) << "every shard has topics";
}

TEST_F(RouterTest, GetsTheRecordsOfAllPartitionsAndIsEmptyWhenAllAre) {
  protocol::TopicOptions options;
  options.partitions = 5;
  router_->submit({.verb = Verb::kRegister, .topic = "logs", .arguments = options}, client_, next_slot_++);
  settle();
  for (const char* partition : {"logs", "logs#1", "logs#2", "logs#3", "logs#4"}) {
    for (int i = 0; i < 3; ++i) submit(Verb::kPut, partition, partition + std::to_string(i));
  }
  settle();
  for (int i = 0; i < 15; ++i) {
    submit(Verb::kGet, "logs");
    settle();
  }
  const Replies all = client_->replies();
  ASSERT_EQ(all.size(), 31u);
  std::set<std::string> records(all.begin() + 16, all.end());
  EXPECT_EQ(records.size(), 15u) << "each record once";
  EXPECT_FALSE(records.contains("EMPTY"));
  submit(Verb::kGet, "logs");
  settle();
  EXPECT_EQ(client_->replies().back(), "EMPTY");
  submit(Verb::kPut, "logs#3", "late");
  settle();
  submit(Verb::kGet, "logs#1");
  submit(Verb::kGet, "logs");
  settle();
  EXPECT_EQ(client_->answers[next_slot_ - 2], "EMPTY") << "a partition alone";
  EXPECT_EQ(client_->replies().back(), "OK late");
}

TEST_F(RouterTest, AnswersSeekStateAndForgetForTheTopicsOfAllShards) {
  std::set<std::uint32_t> owners;
  for (int i = 0; i < 12; ++i) {
    const std::string topic = "topic-" + std::to_string(i);
    owners.insert(directory_.shard_of(topic));
    const auto ask = [&](Verb verb, std::string_view payload = {}) {
      protocol::Request request{.verb = verb, .topic = topic, .payload = payload};
      if (verb == Verb::kSeek || verb == Verb::kForget) request.name = "readers";
      if (verb == Verb::kSeek)
        request.arguments = protocol::GroupArguments{.position = {.kind = protocol::Position::Kind::kLatest}};
      router_->submit(request, client_, next_slot_);
      settle();
      return client_->answers[next_slot_++];
    };
    EXPECT_EQ(ask(Verb::kState), "ERR topic not found");
    ask(Verb::kRegister);
    ask(Verb::kPut, "x");
    EXPECT_EQ(ask(Verb::kSeek), "OK 1");
    EXPECT_TRUE(ask(Verb::kState).contains(R"("total_entries":1,)"));
    EXPECT_EQ(ask(Verb::kForget), "OK");
  }
  EXPECT_EQ(owners.size(), shards_.size());
}

TEST_F(RouterTest, AnswersMetricsFromTheNode) {
  submit(Verb::kMetrics, "");
  EXPECT_EQ(client_->replies(), Replies{"OK {}"});
}

TEST_F(RouterTest, LetsTheSessionGoOnItsOwnShard) {
  submit(Verb::kRegister, "topic-0");
  submit(Verb::kRegister, "topic-1");
  submit(Verb::kRegister, "topic-2");
  router_->flush();
  const std::weak_ptr<Client> session = client_;
  client_.reset();
  EXPECT_FALSE(session.expired());
  for (int round = 0; round < 10; ++round) world_.run_ready();
  EXPECT_TRUE(session.expired());
}

}  // namespace
}  // namespace walrus::broker
