#include "tests/budget/workload.h"

#include <algorithm>

#include "tests/budget/consumer_script.h"
#include "tests/budget/counting.h"
#include "tests/budget/exchanges.h"
#include "tests/budget/lockstep_clients.h"
#include "tests/budget/lockstep_disk.h"
#include "tests/budget/session_script.h"

namespace walrus::budget {

namespace {

/// The records that text readers read are written in batches of kFillConnections * kFillDepth records.
constexpr std::size_t kFillConnections = 16;
constexpr std::size_t kFillDepth = 64;

/// Runs `turns` turns of the server. Returns the number of requests or records answered in them.
std::uint64_t run(LockstepClients& clients, std::uint64_t turns, const std::function<void()>& serve_once) {
  const std::uint64_t before = clients.done();
  for (; turns > 0; --turns) {
    clients.send();
    do {
      serve_once();
    } while (!clients.receive());
  }
  return clients.done() - before;
}

/// Four clients, whose requests have one record for each of 96 partitions.
Workload wide(const std::string& name, Verb verb, std::size_t shards) {
  return {.name = name + "-shards-" + std::to_string(shards),
          .connections = 4,
          .partitions = 96,
          .shards = shards,
          .verb = verb,
          .system_calls = false};
}

/// One consumer of a topic with 12 partitions.
Workload of_consumer(const std::string& name, Verb verb) {
  return {.name = name, .partitions = 12, .verb = verb, .system_calls = false};
}

Workload stream(const std::string& name, std::uint32_t partitions, std::size_t nodes, std::size_t batches) {
  return {.name = name,
          .partitions = partitions,
          .nodes = nodes,
          .batches = batches,
          .verb = Verb::kStream,
          .system_calls = false};
}

/// In a turn the consumer's Fetch waits, a Produce comes, and the consumer fetches until it has all batches.
Counted serve_stream(LoneNode& node, const Workload& workload, std::uint64_t turns) {
  const std::function<void()> uncounted = [&node] { node.settle(); };
  const std::vector<std::int32_t> partitions = node.partitions_led("t0");
  SessionScript script(partitions, workload.batches);
  LockstepClients consumer(node, Protocol::kKafka, 1, 1, {script.fetch()});
  run(consumer, 1, uncounted);
  LockstepClients producer(node, Protocol::kKafka, 1, 1, {Exchange{}});
  const auto turn = [&](const std::function<void()>& settle) {
    consumer.set_exchanges({script.fetch()});
    consumer.send();
    settle();
    producer.set_exchanges({script.produce()});
    run(producer, 1, settle);
    while (!consumer.receive()) settle();
    while (!script.has_caught_up()) {
      consumer.set_exchanges({script.fetch()});
      run(consumer, 1, settle);
    }
  };
  for (std::uint64_t i = 0; i < turns; ++i) turn(uncounted);
  for (std::uint64_t i = 0; i < turns; ++i) turn([&] { counted(uncounted); });
  return {.requests = turns * workload.batches, .allocations = allocations()};
}

/// A consumer's requests other than Fetch, each after the response to the one before.
Counted serve_consumer(LoneNode& node, const Workload& workload, std::uint64_t turns) {
  const auto uncounted = [&node] { node.serve(); };
  LockstepClients writer(node, Protocol::kKafka, 1, 1, exchanges(workload, Verb::kProduce));
  ConsumerScript script(workload);
  LockstepClients consumer(node, Protocol::kKafka, 1, 1, {script.next()});
  const auto turn = [&](const std::function<void()>& serve_once) {
    run(writer, 1, uncounted);
    run(consumer, 1, serve_once);
    consumer.set_exchanges({script.next()});
  };
  for (std::uint64_t i = 0; i < ConsumerScript::kSetUpRequests + turns; ++i) turn(uncounted);
  for (std::uint64_t i = 0; i < turns; ++i) turn([&] { counted(uncounted); });
  return {.requests = turns, .allocations = allocations()};
}

}  // namespace

const std::vector<Workload>& workloads() {
  static const std::vector<Workload> all = {
      {.name = "put-16x64", .connections = 16, .depth = 64},
      {.name = "put-64x1", .connections = 64, .depth = 1},
      {.name = "put-1x1", .connections = 1, .depth = 1, .system_calls = false},
      {.name = "put-16x64-topics-1000", .connections = 16, .depth = 64, .topics = 1000},
      {.name = "get-16x64", .connections = 16, .depth = 64, .verb = Verb::kGet},
      {.name = "get-64x1", .connections = 64, .depth = 1, .verb = Verb::kGet},
      {.name = "fetch-1x1", .connections = 1, .depth = 1, .verb = Verb::kFetch},
      wide("produce", Verb::kProduce, 1),
      wide("produce", Verb::kProduce, 4),
      wide("produce", Verb::kProduce, 8),
      wide("consume", Verb::kConsume, 1),
      wide("consume", Verb::kConsume, 4),
      wide("consume", Verb::kConsume, 8),
      of_consumer("metadata", Verb::kMetadata),
      of_consumer("list-offsets", Verb::kListOffsets),
      of_consumer("offset-commit", Verb::kOffsetCommit),
      of_consumer("heartbeat", Verb::kHeartbeat),
      of_consumer("share-fetch", Verb::kShareFetch),
      stream("stream-of-10", 10, 1, 1),
      stream("stream-of-1000", 1000, 1, 1),
      stream("stream-on-3-nodes", 99, 3, 21),
  };
  return all;
}

const Workload* find_workload(const std::string& name) {
  const auto found = std::ranges::find(workloads(), name, &Workload::name);
  return found == workloads().end() ? nullptr : &*found;
}

Counted serve(const Workload& workload, std::uint64_t turns, const std::filesystem::path& directory) {
  LoneNode node(workload.shards, workload.topics, workload.partitions, directory, workload.nodes);
  if (workload.verb == Verb::kStream) return serve_stream(node, workload, turns);
  if (workload.verb >= Verb::kMetadata) return serve_consumer(node, workload, turns);
  const OpenRings rings;
  const std::function<void()> serve_once = [&node] { node.serve(); };
  const auto uncounted = [&] {
    rings.await_operations();
    serve_once();
  };
  const bool of_kafka = workload.verb >= Verb::kProduce;
  const Protocol protocol = of_kafka ? Protocol::kKafka : Protocol::kText;
  const Verb write = of_kafka ? Verb::kProduce : Verb::kPut;
  const bool reads = workload.verb != write;
  const bool fills = reads && !of_kafka;
  LockstepClients writers(node, protocol, fills ? kFillConnections : workload.connections,
                          fills ? kFillDepth : workload.depth, exchanges(workload, write));
  LockstepClients readers(node, protocol, workload.connections, workload.depth, exchanges(workload, workload.verb));
  // A warm-up, so that what grows once has grown. For readers it is twice as long, so that they have enough to read.
  run(writers, (reads ? 2 : 1) * turns, uncounted);
  if (reads) run(readers, turns, uncounted);
  const std::uint64_t messages_before = node.messages();
  Counted result{.requests = run(reads ? readers : writers, turns, [&] {
                   rings.await_operations();
                   counted(serve_once);
                 })};
  result.allocations = allocations();
  result.messages = node.messages() - messages_before;
  return result;
}

}  // namespace walrus::budget
