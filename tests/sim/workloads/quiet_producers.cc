// Idempotent Kafka producers that are silent for many segments. They conclude what librdkafka does: the success of a
// batch confirms all earlier ones. After each silence a retry of the last batch must still be recognized, also in a
// topic whose retention has deleted that batch.
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "kafka_protocol/produce.h"
#include "kafka_protocol/topics.h"
#include "tests/sim/topic_scan.h"
#include "tests/sim/transactions/kafka_client.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

const std::string kQuietTopic = "quiet";
const std::string kTrimmedQuietTopic = "quiet-trimmed";

class QuietProducersWorkload : public Workload {
 public:
  explicit QuietProducersWorkload(SimRun& run) : run_(run), cluster_(run.cluster) {}

  std::string setup() override {
    flows_.emplace_back().start(create_topics());
    return await_flows();
  }
  void start() override {
    for (const std::string& topic : {kQuietTopic, kTrimmedQuietTopic}) {
      flows_.emplace_back().start(fill(topic));
      for (int i = 0; i < 3; ++i) flows_.emplace_back().start(produce(topic));
    }
  }
  std::string violation() const override { return violation_; }
  std::string stop() override {
    stopping_ = true;
    return {};
  }
  std::string check() override {
    if (std::string wrong = await_flows(); !wrong.empty()) return wrong;
    const Result<TopicScan> scan = scan_topic(cluster_, kQuietTopic);
    if (!scan) return "L1: " + scan.error().message();
    std::map<std::string, std::uint32_t> stored;
    for (const auto& [offset, record] : scan->records) {
      if (record.key && record.value != std::to_string(stored[*record.key]++)) {
        return fmt::format("I10: {} has sequence {} of producer {} out of turn, at offset {}", kQuietTopic,
                           *record.value, *record.key, offset);
      }
    }
    for (const Producer& producer : producers_) {
      if (producer.topic == kQuietTopic && stored[std::to_string(producer.id.value())] != producer.delivered) {
        return fmt::format("I1: {} lacks records that producer {} has reported as delivered", kQuietTopic, producer.id);
      }
    }
    return {};
  }
  void count(ChaosReport& report) const override {
    for (const Producer& producer : producers_) report.acknowledged += producer.delivered;
  }

 private:
  struct Producer {
    std::string topic;
    ProducerId id;
    std::uint32_t delivered = 0;  // batches, of one record each
    std::int64_t last_offset = -1;
  };

  io::Random& random() { return cluster_.world().random(); }
  io::Flow<> pause(io::Duration longest) {
    return io::delay(cluster_.world().environment(), random().between(1ms, longest));
  }

  std::string await_flows() {
    const auto unfinished = [this]() -> std::string {
      const bool is_over = !violation_.empty() || std::ranges::none_of(flows_, &io::RunningFlow::in_flight);
      return is_over ? "" : "L1: the quiet producers cannot finish";
    };
    const std::string stuck = run_.until_none(unfinished, 120s);
    return stuck.empty() ? violation_ : stuck + cluster_.open_segments();
  }

  io::Flow<> create_topics() {
    KafkaClient client(cluster_);
    kafka::CreateTopicsRequest request{
        .topics = {{.name = kQuietTopic, .partitions = 1}, {.name = kTrimmedQuietTopic, .partitions = 1}},
        .timeout_ms = 1000};
    request.topics[1].configs = {{"retention.bytes", "1"}};
    co_await client.call(kafka_request<kafka::CreateTopicsResponse>(
        19, 4, request, [](const auto& response) { return response.topics.at(1).error; }));
  }

  static KafkaRequest produce_request(const std::string& topic, const std::string& batch, std::int64_t& offset) {
    kafka::ProduceRequest request{.acks = -1, .timeout_ms = 1000};
    request.topics.push_back({.name = topic, .partitions = {{.records = kafka::Bytes{batch}}}});
    return kafka_request<kafka::ProduceResponse>(0, 9, request, [&offset](const auto& response) {
      offset = response.topics.at(0).partitions.at(0).base_offset;
      return response.topics.at(0).partitions.at(0).error;
    });
  }

  static std::string batch_of(const Producer& producer, std::uint32_t sequence) {
    storage::BatchBuilder builder;
    builder.add(std::to_string(producer.id.value()), std::to_string(sequence), {}, 1);
    builder.set_producer({producer.id, 0, sequence});
    return builder.finish(Offset(0));
  }

  io::Flow<> fill(std::string topic) {
    KafkaClient client(cluster_);
    storage::BatchBuilder builder;
    for (int i = 0; i < 25; ++i) builder.add("x", 1);
    const std::string batch = builder.finish(Offset(0));
    for (std::int64_t offset = 0; !stopping_;) {
      co_await client.call(produce_request(topic, batch, offset));
      co_await pause(800ms);
    }
  }

  io::Flow<> produce(std::string topic) {
    KafkaClient client(cluster_);
    for (Producer* producer = nullptr; !stopping_ && violation_.empty();) {
      if (producer == nullptr || random().chance(0.4)) {
        producer = &producers_.emplace_back(topic, ProducerId(kFirstKafkaProducerId + producers_.size()));
      }
      const auto end = static_cast<std::uint32_t>(producer->delivered + 1 + random().below(3));
      while (producer->delivered < end && violation_.empty()) co_await send_on_one_connection(client, *producer, end);
      co_await pause(6s);
      std::int64_t offset = -1;
      co_await client.call(produce_request(topic, batch_of(*producer, end - 1), offset));
      if (offset != producer->last_offset && violation_.empty()) {
        violation_ = fmt::format("I10: in {}, the retry of the batch at offset {} gets {}", topic,
                                 producer->last_offset, offset);
      }
    }
  }

  /// The node reads each batch only after it has answered the one before, as if a Metadata request lay between them.
  io::Flow<> send_on_one_connection(KafkaClient& client, Producer& producer, std::uint32_t end) {
    co_await pause(50ms);
    client.use_any_node();
    const KafkaClient::Delayed opened = co_await client.delay({});
    const std::uint64_t unanswered = client.unanswered();
    for (std::uint32_t sequence = producer.delivered; sequence < end && client.unanswered() == unanswered; ++sequence) {
      std::string batch = batch_of(producer, sequence);
      if (random().chance(0.1)) batch.back() ^= 1;  // damaged on its way
      const KafkaError error =
          co_await client.deliver({opened.connection, produce_request(producer.topic, batch, producer.last_offset)});
      if (error == KafkaError::kNone) {
        producer.delivered = sequence + 1;
      } else if (!may_retry(error) && error != KafkaError::kCorruptMessage) {
        violation_ = fmt::format("I10: sequence {} of a producer of {} gets {}", sequence, producer.topic,
                                 kafka::kind_of(error).name);
      }
    }
  }

  SimRun& run_;
  SimCluster& cluster_;
  std::list<Producer> producers_;
  std::string violation_;
  bool stopping_ = false;
  std::list<io::RunningFlow> flows_;
};

}  // namespace

std::unique_ptr<Workload> quiet_producers_workload(SimRun& run) {
  return std::make_unique<QuietProducersWorkload>(run);
}

}  // namespace walrus::sim
