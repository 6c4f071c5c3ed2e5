// A consumer with a fetch session is told of each change of its idle partitions without delay: of records, of leaders,
// and of its rights.
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "access/authorizer.h"
#include "kafka/request.h"
#include "kafka_protocol/fetch.h"
#include "kafka_protocol/produce.h"
#include "kafka_protocol/topic_names.h"
#include "kafka_protocol/topics.h"
#include "metadata/state/access/access_changes.h"
#include "replication/batch_body.h"
#include "tests/sim/transactions/testbed.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kWide = "wide";
constexpr std::int32_t kWidePartitions = 12;
/// Far below the wait of a Fetch, and below kafka::kIdlePartitionCheck.
constexpr auto kAtOnce = 400ms;

/// Fetches all partitions through one node, in a session.
class SessionConsumer {
 public:
  SessionConsumer(SimCluster& cluster, NodeId node, std::int32_t min_bytes)
      : node_(*cluster.node(node)), environment_(cluster.world().environment()), min_bytes_(min_bytes) {
    for (std::int32_t index = 0; index < kWidePartitions; ++index) seek(index, 0);
  }

  void seek(std::int32_t index, std::int64_t offset) {
    positions[index] = offset;
    changed_.insert(index);
  }
  kafka::FetchSession& session() const { return *caller_.fetch_session; }
  /// Fetches until a response has an error, or without end if `retries`.
  io::Flow<> run(bool retries) {
    for (errors.clear(); retries || errors.empty();) {
      co_await fetch();
      if (!errors.empty()) co_await io::delay(environment_, 10ms);
      if (retries) errors.clear();
    }
  }

  std::map<std::int32_t, std::int64_t> positions;
  std::map<std::int32_t, std::int64_t> starts;
  std::map<std::int32_t, kafka::FetchResponse::Partition> errors;
  std::int32_t leader_epoch = -1;  ///< of partition 0
  std::uint64_t responses = 0;

 private:
  io::Flow<> fetch() {
    kafka::FetchRequest message{.max_wait_ms = epoch_ == 0 ? 0 : 10'000,
                                .min_bytes = min_bytes_,
                                .max_bytes = 1 << 20,
                                .session = session_,
                                .session_epoch = epoch_++,
                                .topics = {{.id = topic_id()}}};
    for (const std::int32_t index : std::exchange(changed_, {})) {
      message.topics[0].partitions.push_back({.index = index,
                                              .leader_epoch = index == 0 ? leader_epoch : -1,
                                              .offset = positions[index],
                                              .max_bytes = 1 << 20});
    }
    const KafkaRequest request = kafka_request<kafka::FetchResponse>(1, 16, message, [this](const auto& response) {
      take(response);
      return response.error;
    });
    const auto body = co_await io::completion<std::string>([&](auto done) { send(request, done); });
    EXPECT_EQ(request.on_response({body, request.version, true}), KafkaError::kNone);
  }

  void send(const KafkaRequest& request, auto done) {
    auto respond = [this, done](const Result<std::vector<SharedBytes>>& pieces) {
      if (!pieces) return;  // the test has ended
      std::string body;
      for (std::size_t i = 1; i < pieces->size(); ++i) body += (*pieces)[i].view();  // the first is the header
      environment_.post([done, body] { done(body); });
    };
    node_.loop().post([this, request, respond] {
      if (!authorizer_) {
        caller_.authorizer = &authorizer_.emplace(node_.kafka().metadata);
        authorizer_->on_change([this] { caller_.fetch_session->on_access_change(); });  // as a connection does
      }
      kafka::handle_request(node_.kafka(), caller_, {.key = request.key, .version = request.version}, request.body,
                            respond, nullptr);
    });
  }

  void take(const kafka::FetchResponse& response) {
    ++responses;
    session_ = response.session;
    for (const auto& topic : response.topics) {
      for (const kafka::FetchResponse::Partition& partition : topic.partitions) {
        if (partition.error != KafkaError::kNone) errors[partition.index] = partition;
        starts[partition.index] = partition.start_offset;
        if (partition.records.batches.empty()) continue;
        const storage::Batches batches = replication::split_batches(partition.records.batches.front()).value();
        for (const SharedBytes& batch : batches) {
          const storage::BatchHeader header = storage::parse_batch_header(batch.view()).value();
          EXPECT_EQ(header.base_offset.value(), positions[partition.index]);
          seek(partition.index, static_cast<std::int64_t>(header.end_offset().value()));
        }
      }
    }
  }

  Uuid topic_id() {
    if (topic_id_.is_nil()) topic_id_ = kafka::topic_uuid(*node_.view(), node_.view()->find_topic(kWide)->id);
    return topic_id_;
  }

  SimNode& node_;
  io::Loop& environment_;
  const std::int32_t min_bytes_;
  const std::shared_ptr<const broker::ClientHandle> connection_ = std::make_shared<const broker::ClientHandle>();
  std::optional<access::Authorizer> authorizer_;
  kafka::Caller caller_{.connection = connection_, .user = std::make_shared<access::Caller>()};
  Uuid topic_id_;
  std::set<std::int32_t> changed_;
  std::int32_t session_ = 0;
  std::int32_t epoch_ = 0;
};

class FetchSessionStory : public testing::TestWithParam<std::uint64_t> {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.form());
    ASSERT_TRUE(bed_.start());
    const kafka::CreateTopicsRequest request{.topics = {{.name = kWide, .partitions = kWidePartitions}},
                                             .timeout_ms = 1000};
    ask<kafka::CreateTopicsResponse>(19, 4, request, [](const auto& response) { return response.topics.at(0).error; });
    cluster_.world().run_for(1s);
    node_ = partition(0)->last().leader;
  }
  void TearDown() override { EXPECT_EQ(bed_.violation(), ""); }

  template <class Response>
  void ask(std::int16_t key, std::int16_t version, const auto& request, auto on_response) {
    client_.use_any_node();
    ASSERT_EQ(bed_.await(client_.call(kafka_request<Response>(key, version, request, on_response))), KafkaError::kNone);
  }
  metadata::PartitionPtr partition(std::int32_t index) const {
    return bed_.partition(metadata::partition_name(kWide, static_cast<std::uint32_t>(index)));
  }
  std::int32_t any_index() { return static_cast<std::int32_t>(random_.below(kWidePartitions)); }

  /// Returns the end of the partition after the record.
  std::int64_t write(std::int32_t index) {
    storage::BatchBuilder builder;
    builder.add(std::string(100, 'x'), cluster_.world().environment().wall_ms());
    const std::string batch = builder.finish(Offset(0));
    const kafka::ProduceRequest request{
        .acks = -1, .timeout_ms = 1000, .topics = {{.name = kWide, .partitions = {{index, kafka::Bytes{batch}}}}}};
    std::int64_t end = 0;
    ask<kafka::ProduceResponse>(0, 8, request, [&](const auto& response) {
      end = response.topics.at(0).partitions.at(0).base_offset + 1;
      return response.topics[0].partitions[0].error;
    });
    return end;
  }
  void move_leader(std::int32_t index) {
    const metadata::PartitionPtr before = partition(index);
    const auto has_moved = [&] {
      SimNode& node = *cluster_.node(before->last().leader);
      node.for_each_leader([&](leader::PartitionLeader& open) {
        if (open.partition() == before->id && open.epoch() == before->last().epoch) open.move_elsewhere({node.id()});
      });
      return partition(index)->last().epoch != before->last().epoch;
    };
    bed_.until(has_moved, "another leader");
  }
  void execute(const metadata::Command& command) {
    const auto propose = [&]() -> io::Flow<> {
      const auto applied = co_await io::completion<Result<metadata::Applied>>(
          [&](auto done) { cluster_.node(node_)->metadata().client().propose(command, done); });
      EXPECT_TRUE(applied && applied->status);
    };
    bed_.await(propose());
  }
  bool happens_at_once(const std::function<bool()>& condition) {
    return cluster_.world().run_until(condition, kAtOnce);
  }

  /// Starts a consumer, and lets its partitions become idle.
  SessionConsumer& consume(bool retries, std::int32_t min_bytes = 1, std::int32_t leader_epoch = -1) {
    consumer_.emplace(cluster_, node_, min_bytes).leader_epoch = leader_epoch;
    consuming_.start(consumer_->run(retries));
    cluster_.world().run_for(100ms);
    return *consumer_;
  }

  SimCluster cluster_{
      {.seed = GetParam(), .shards = 1 + static_cast<std::uint32_t>(GetParam() % 3), .segment_entries = 9}};
  io::Random& random_ = cluster_.world().random();
  Invariants invariants_{cluster_};
  Testbed bed_{cluster_, invariants_};
  KafkaClient client_{cluster_};
  NodeId node_;  ///< of the consumer
  std::optional<SessionConsumer> consumer_;
  io::RunningFlow consuming_;
};

TEST_P(FetchSessionStory, NoWakeUpIsLost) {
  SessionConsumer& consumer = consume(true);
  for (int step = 0; step < 150; ++step) {
    if (random_.chance(0.1)) move_leader(any_index());
    if (random_.chance(0.1)) cluster_.node(NodeId(1 + random_.below(3)))->freeze_view(100ms);
    if (step == 100) {
      cluster_.cut_power(NodeId(node_.value() % 3 + 1), io::CrashModel::kLoseUnsynced);
      cluster_.world().run_for(3s);
      cluster_.restart(NodeId(node_.value() % 3 + 1));
      cluster_.world().run_for(5s);
    }
    std::map<std::int32_t, std::int64_t> ends;
    for (std::uint64_t left = 1 + random_.below(3); left > 0; --left) {
      const std::int32_t index = any_index();
      ends[index] = write(index);
    }
    for (const auto& [index, end] : ends) {
      ASSERT_TRUE(happens_at_once([&] { return consumer.positions[index] >= end; })) << "step " << step;
    }
    if (random_.chance(0.5)) cluster_.world().run_for(random_.between(0ms, 20ms));
  }
}

TEST_P(FetchSessionStory, RecordsOfIdlePartitionsAddUpToMinBytes) {
  constexpr int kBatches = 20;
  constexpr int kBatchBytes = 170;
  SessionConsumer& consumer = consume(false, kBatches * kBatchBytes);
  const auto fetched = [&] {
    std::int64_t sum = 0;
    for (const auto& [index, position] : consumer.positions) sum += position;
    return sum;
  };
  for (int i = 1; i < kBatches; ++i) write(i % kWidePartitions);
  EXPECT_FALSE(happens_at_once([&] { return fetched() > 0; }));
  write(0);
  EXPECT_TRUE(happens_at_once([&] { return fetched() == kBatches; })) << fetched();
}

TEST_P(FetchSessionStory, AWaitingConsumerIsSentToTheNewLeader) {
  SessionConsumer& consumer = consume(false, 1, 0);
  write(0);
  cluster_.world().run_for(100ms);
  move_leader(0);
  ASSERT_TRUE(happens_at_once([&] { return consumer.errors.contains(0); }));
  ASSERT_TRUE(consumer.errors[0].leader);
  EXPECT_EQ(consumer.errors[0].leader->id, partition(0)->last().leader.value());
}

TEST_P(FetchSessionStory, TheNextResponseHasTheNewStartOfAnIdlePartition) {
  SessionConsumer& consumer = consume(false);
  write(3);
  ASSERT_TRUE(happens_at_once([&] { return consumer.positions[3] == 1; }));
  metadata::Command command;
  command.mutable_trim_topic()->set_topic_id(partition(3)->id.value());
  command.mutable_trim_topic()->set_before(1);
  command.mutable_trim_topic()->set_exact(true);
  execute(command);
  write(4);
  EXPECT_TRUE(happens_at_once([&] { return consumer.starts[3] == 1; }));
}

TEST_P(FetchSessionStory, AWaitingConsumerLearnsThatItsTopicWasDeleted) {
  SessionConsumer& consumer = consume(false);
  metadata::Command command;
  command.mutable_delete_topic()->set_topic_id(partition(0)->id.value());
  execute(command);
  ASSERT_TRUE(happens_at_once([&] { return !consumer.errors.empty(); }));
  EXPECT_EQ(consumer.errors.begin()->second.error, KafkaError::kUnknownTopicId);
}

TEST_P(FetchSessionStory, AWaitingConsumerLearnsThatItsRightWasRevoked) {
  metadata::Command command;
  metadata::SetUser& root = *command.mutable_set_user();
  root.set_name("root");
  root.set_administrator(true);
  metadata::write_credential(security::ScramHash::kSha256,
                             {.salt = "s", .iterations = 4096, .stored_key = "k", .server_key = "k"},
                             *root.add_credentials());
  execute(command);
  SessionConsumer& consumer = consume(true);
  write(1);
  ASSERT_TRUE(happens_at_once([&] { return consumer.positions[1] == 1; }));
  for (const auto& acl : metadata::all_acls(metadata::kAnonymous)) {
    metadata::write_acl(acl, *command.mutable_change_rights()->add_remove());
  }
  execute(command);
  EXPECT_TRUE(happens_at_once([&] { return consumer.errors.size() == kWidePartitions; })) << "also the idle ones";
  for (const auto& [index, response] : consumer.errors)
    EXPECT_EQ(response.error, KafkaError::kTopicAuthorizationFailed);
  write(2);
  EXPECT_FALSE(happens_at_once([&] { return consumer.positions[2] > 0; }));
}

TEST_P(FetchSessionStory, AStopAnswersTheFetchThatHasJustBeenWoken) {
  SessionConsumer& consumer = consume(false);
  SimNode& node = *cluster_.node(node_);
  const std::uint64_t before = consumer.responses;
  cluster_.network().isolate(node_);  // the partitions of other leaders get no result
  node.loop().post([&] { consumer.session().on_access_change(); });
  cluster_.world().run_for(1ms);
  node.loop().post([&] { node.reader().stop_waiting(); });
  cluster_.world().run_for(1ms);
  EXPECT_GT(consumer.responses, before);
}

INSTANTIATE_TEST_SUITE_P(Seeds, FetchSessionStory, testing::Range<std::uint64_t>(1, 7));

}  // namespace
}  // namespace walrus::sim
