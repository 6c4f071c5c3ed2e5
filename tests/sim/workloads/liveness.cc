// Progress while faults last (L6, L7). After the run's own faults, a connected majority is picked, and the other nodes
// get faults that do not end. Clients that route as Kafka's do must be served all the same.
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "kafka_protocol/fetch.h"
#include "kafka_protocol/offsets.h"
#include "kafka_protocol/produce.h"
#include "kafka_protocol/transactions.h"
#include "tests/sim/health_checks.h"
#include "tests/sim/text_client.h"
#include "tests/sim/workloads/lasting_faults.h"
#include "tests/sim/workloads/routing_client.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

const std::string kLiveTopic = "live";
constexpr auto kLongestPause = 5s;
/// A node needs this long to learn that it is cut off.
constexpr auto kOldestEnd = 3s;
constexpr auto kFaultsLast = 20s;

class LivenessWorkload : public Workload {
 public:
  explicit LivenessWorkload(SimRun& run) : run_(run), cluster_(run.cluster), acknowledged_(cluster_.ids().size()) {}

  std::string stop() override {
    const auto problems = [this] { return health_of(cluster_).text(); };
    if (const std::string left = run_.until_none(problems, 180s); !left.empty()) return "H2: " + left;
    const std::string create =
        fmt::format("REGISTER {} partitions={} segment_entries=100000", kLiveTopic, acknowledged_.size());
    if (ask(cluster_, cluster_.up().front(), create) != "OK") return "L1: the topic is not created";
    // No message arrives late or again: TCP tells both sides of a break within limits::kPeerSilenceLimit.
    cluster_.network().set_late(0, 0s);
    cluster_.network().set_replays(0, 0s, [](const io::Message&) { return false; });
    start_clients();
    cluster_.world().run_for(cluster_.world().random().between(2s, 3s));
    LastingFaults faults(cluster_, [this](NodeId node) {
      for (Client& client : clients_) client.route.on_killed(node);
    });
    for (const io::TimePoint end = now() + kFaultsLast; now() < end && violation_.empty(); watch(faults)) {
      cluster_.world().run_for(100ms);
      faults.tick();
    }
    flows_.clear();
    faults.heal();
    return violation_.empty() ? "" : violation_ + " (" + faults.description() + ")" + segments_;
  }

 private:
  using Target = RoutingClient::Target;
  struct Client {
    Client(SimCluster& cluster, const std::string& id, const Target& to)
        : name(id), target(to), route(cluster, id, to), served_at(cluster.world().now()) {}
    std::string name;
    Target target;
    RoutingClient route;
    io::TimePoint served_at;
    bool is_excused = false;
  };

  io::TimePoint now() const { return cluster_.world().now(); }
  void found(const std::string& violation) {
    if (!violation_.empty()) return;
    violation_ = violation;
    segments_ = cluster_.open_segments();
  }

  void watch(const LastingFaults& faults) {
    const metadata::ViewPtr view = cluster_.newest_view();
    for (Client& client : clients_) {
      if (client.target.kind == Target::Kind::kPartition) {
        // Two of its three replicas may fail, although most nodes are sound.
        const metadata::PartitionPtr partition =
            view->find_partition(*view->find_topic(kLiveTopic), static_cast<std::uint32_t>(client.target.partition));
        const auto is_outside = [&](NodeId node) { return !faults.is_in_core(node); };
        client.is_excused |= std::ranges::count_if(partition->last().replicas, is_outside) > 1;
      }
      if (client.is_excused || now() - client.served_at <= kLongestPause) continue;
      found(fmt::format("L6: {} is not served for {} s; {}", client.name, kLongestPause.count(),
                        client.route.last_attempt()));
    }
  }

  void start_clients() {
    const auto add = [this](std::string_view role, std::size_t number, Target::Kind kind) -> Client& {
      const std::string id = fmt::format("{}-{}", role, number);
      const bool of_topic = kind == Target::Kind::kPartition;
      return clients_.emplace_back(cluster_, id,
                                   Target{kind, of_topic ? kLiveTopic : id, static_cast<std::int32_t>(number)});
    };
    for (std::size_t i = 0; i < acknowledged_.size(); ++i) {
      flows_.emplace_back().start(produce(add("producer", i, Target::Kind::kPartition), acknowledged_[i]));
      flows_.emplace_back().start(consume(add("consumer", i, Target::Kind::kPartition), acknowledged_[i]));
      flows_.emplace_back().start(commit(add("group", i, Target::Kind::kGroup)));
      flows_.emplace_back().start(transact(add("transaction", i, Target::Kind::kTransaction)));
    }
  }

  io::Flow<> call(Client& client, KafkaRequest request) {
    const KafkaError error = co_await client.route.call(std::move(request));
    if (error != KafkaError::kNone) found(fmt::format("L6: {} gives up: {}", client.name, client.route.last_attempt()));
    co_await io::delay(cluster_.world().environment(), 100ms);
  }

  io::Flow<> produce(Client& client, std::vector<io::TimePoint>& acknowledged) {
    const ProducerId id(kFirstKafkaProducerId + 1'000'000 + static_cast<std::uint64_t>(client.target.partition));
    for (std::uint32_t sequence = 0;; ++sequence) {
      storage::BatchBuilder builder;
      builder.add(std::string(sequence % 4 == 0 ? 2'000 : 10, 'x'), 1);
      builder.set_producer({id, 0, sequence});
      const std::string batch = builder.finish(Offset(0));
      kafka::ProduceRequest request{.acks = -1, .timeout_ms = 30'000};
      request.topics.push_back(
          {.name = kLiveTopic, .partitions = {{.index = client.target.partition, .records = kafka::Bytes{batch}}}});
      co_await call(client, kafka_request<kafka::ProduceResponse>(0, 9, request, [&](const auto& response) {
                      const auto& result = response.topics.at(0).partitions.at(0);
                      if (result.error != KafkaError::kNone) return result.error;
                      if (result.base_offset != sequence) {
                        found("I10: a record of " + client.name + " is lost or stored twice");
                      }
                      acknowledged.push_back(client.served_at = now());
                      return result.error;
                    }));
    }
  }

  io::Flow<> consume(Client& client, const std::vector<io::TimePoint>& acknowledged) {
    for (std::int64_t next = 0;;) {
      kafka::FetchRequest request{.max_wait_ms = 500, .min_bytes = 1, .max_bytes = 1'000'000};
      request.topics.push_back(
          {.name = kLiveTopic,
           .partitions = {{.index = client.target.partition, .offset = next, .max_bytes = 1'000'000}}});
      co_await call(client, kafka_request<kafka::FetchResponse>(1, 11, request, [&](const auto& response) {
                      const auto& result = response.topics.at(0).partitions.at(0);
                      if (result.error != KafkaError::kNone) return result.error;
                      const auto missed = static_cast<std::size_t>(next);
                      if (result.high_watermark > next) {
                        next = result.high_watermark;
                        client.served_at = now();
                      } else if (missed < acknowledged.size() && now() - acknowledged[missed] > kOldestEnd) {
                        found("L7: " + client.name + " is told an old end; " + client.route.last_attempt());
                      }
                      return result.error;
                    }));
    }
  }

  io::Flow<> commit(Client& client) {
    for (std::int64_t offset = 0;; ++offset) {
      kafka::OffsetCommitRequest request{.group = client.name};
      request.topics.push_back({.name = kLiveTopic, .partitions = {{.offset = offset}}});
      co_await call(client, kafka_request<kafka::OffsetCommitResponse>(8, 8, request, [](const auto& response) {
                      return response.topics.at(0).partitions.at(0).error;
                    }));
      client.served_at = now();
    }
  }

  io::Flow<> transact(Client& client) {
    const auto error_of = [](const auto& response) { return response.error; };
    kafka::InitProducerIdResponse producer;
    const kafka::InitProducerIdRequest init{client.name, 60'000};
    co_await call(client, kafka_request<kafka::InitProducerIdResponse>(
                              22, 4, init, [&](const auto& response) { return (producer = response).error; }));
    for (;; client.served_at = now()) {
      const kafka::AddOffsetsToTxnRequest add{client.name, producer.producer_id, producer.producer_epoch, client.name};
      co_await call(client, kafka_request<kafka::AddOffsetsToTxnResponse>(25, 3, add, error_of));
      const kafka::EndTxnRequest end{client.name, producer.producer_id, producer.producer_epoch, true};
      co_await call(client, kafka_request<kafka::EndTxnResponse>(26, 3, end, error_of));
    }
  }

  SimRun& run_;
  SimCluster& cluster_;
  std::vector<std::vector<io::TimePoint>> acknowledged_;  // by partition and offset
  std::list<Client> clients_;
  std::string violation_;
  std::string segments_;
  std::list<io::RunningFlow> flows_;
};

}  // namespace

std::unique_ptr<Workload> liveness_workload(SimRun& run) { return std::make_unique<LivenessWorkload>(run); }

}  // namespace walrus::sim
