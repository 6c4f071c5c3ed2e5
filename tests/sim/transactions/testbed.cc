#include "tests/sim/transactions/testbed.h"

#include <fmt/core.h>

#include "kafka_protocol/topics.h"

namespace walrus::sim {

using namespace std::chrono_literals;

bool Testbed::start() {
  until([this] { return cluster.newest_view()->has(metadata::Feature::kTransactions); }, "the level of transactions");
  invariants.watch();
  invariants.also_check([this](const leader::PartitionLeader& leader) { check_leader(leader); });
  create_topic(kInputTopic, false);
  return violation().empty();
}

void Testbed::create_topic(const std::string& name, bool compacted, std::int16_t replicas) {
  kafka::CreateTopicsRequest request{.topics = {{name, 1, replicas}}, .timeout_ms = 1000};
  if (compacted) {
    request.topics[0].configs = {{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "1500"}};
    ledger.set_compacted(name);
  }
  KafkaClient client(cluster);
  await(client.call(kafka_request<kafka::CreateTopicsResponse>(
      19, 4, request, [](const auto& response) { return response.topics.at(0).error; })));
  WALRUS_ASSERT(partition(name) != nullptr);
  topics.insert(name);
  names_[partition(name)->id] = name;
}

void Testbed::check_leader(const leader::PartitionLeader& leader) {
  const auto name = names_.find(leader.partition());
  if (name == names_.end() || !leader.reads().serves(Isolation::kReadCommitted)) return;
  ledger.last_stable(name->second, leader.epoch(),
                     static_cast<std::int64_t>(leader.reads().watermarks().last_stable.value()));
}

void Testbed::await(io::Flow<> flow, std::string_view what) {
  io::RunningFlow running;
  running.start(std::move(flow));
  if (cluster.world().run_until([&] { return !running.in_flight() || !violation().empty(); }, 120s)) return;
  ledger.found(fmt::format("L4: waited in vain for {}{}", what, cluster.open_segments()));
}

io::Flow<> Testbed::poll(std::function<bool()> condition) {
  for (auto pause = 1ms; !condition(); pause = std::min(pause + 1ms, 200ms)) co_await sleep(pause);
}

void Testbed::until(std::function<bool()> condition, std::string_view what) { await(poll(std::move(condition)), what); }

bool Testbed::has_abort_tree(std::string_view topic) const {
  const auto there = cluster.newest_view()->transactions().partitions.find(partition(topic)->id);
  return there && std::ranges::any_of(*there->aborts, [](const auto& entry) { return entry.depth > 0; });
}

void Testbed::check() {
  until([this] { return cluster.newest_view()->transactions().entries == 0; }, "the end of all transactions");
  CommittedReader offsets(cluster, ledger, kInputTopic);
  for (const std::string& group : ledger.groups()) {
    if (!await(offsets.stable_offset(group))) ledger.found(fmt::format("L4: the offset of {} stays unstable", group));
  }
  for (const std::string& topic : topics) await(check_topic(topic), "the readers of " + topic);
}

io::Flow<> Testbed::check_topic(std::string topic) {
  CommittedReader reader(cluster, ledger, topic);
  const std::int64_t end = co_await reader.find_end(Isolation::kReadUncommitted);
  if (const std::int64_t stable = co_await reader.find_end(Isolation::kReadCommitted); stable < end) {
    ledger.found(fmt::format("L4: {} ends at {}, and is stable up to {}", topic, end, stable));
  }
  while (reader.position() < end) co_await reader.fetch();
  if (reader.awaits_marker() && !ledger.compacted(topic)) {
    ledger.found(fmt::format("T3: a batch of {} has no marker", topic));
  }
  if (!ledger.has_all(topic, reader.records())) {
    ledger.found(fmt::format("T1: committed records of {} are lost", topic));
  }
  reader.seek(0);
  while (reader.position() < end) co_await reader.fetch_text();
}

}  // namespace walrus::sim
