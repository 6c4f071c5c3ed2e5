// kafka-load: writes records to a topic of a Kafka cluster, or reads them, as fast as librdkafka does with its default
// settings. The result is one line of JSON. `./dev bench kafka` runs it against walrusd and Apache Kafka in turns:
// Kafka's own measuring programs need more processor time than the servers.
#include <CLI/CLI.hpp>
#include <librdkafka/rdkafka.h>
#include <nlohmann/json.hpp>

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "base/standard_streams.h"
#include "bench/histogram.h"
#include "bench/lane.h"

namespace walrus::bench {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int kPollMs = 100;
constexpr std::chrono::seconds kTimeout{120};  ///< without any progress
constexpr std::size_t kRecordsPerCall = 1000;

struct Plan {
  std::string address;
  std::string topic = "measured";
  std::uint64_t records = 1'000'000;
  std::size_t size = 100;
  int partitions = 1;
  int producers = 1;
  bool wait = false;  ///< each producer waits for the answer to a record before it writes the next one
};

struct Progress {
  std::uint64_t acknowledged = 0;
  std::uint64_t refused = 0;
  Histogram latency;
  Clock::time_point last = Clock::now();
};

using Client = std::unique_ptr<rd_kafka_t, decltype(&rd_kafka_destroy)>;

void on_delivered(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
  auto& progress = *static_cast<Progress*>(opaque);
  progress.last = Clock::now();
  if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
    ++progress.refused;
    return;
  }
  ++progress.acknowledged;
  const auto sent = static_cast<Nanoseconds>(reinterpret_cast<std::uintptr_t>(message->_private));
  progress.latency.record(static_cast<std::uint64_t>(monotonic_now() - sent));
}

/// A client with default settings; its records are reported to `progress`.
Client open_client(rd_kafka_type_t type, const Plan& plan, Progress& progress) {
  std::array<char, 512> error{};
  rd_kafka_conf_t* settings = rd_kafka_conf_new();
  rd_kafka_conf_set(settings, "bootstrap.servers", plan.address.c_str(), error.data(), error.size());
  if (plan.wait) rd_kafka_conf_set(settings, "linger.ms", "0", error.data(), error.size());
  if (type == RD_KAFKA_CONSUMER) {
    rd_kafka_conf_set(settings, "group.id", "kafka-load", error.data(), error.size());
  } else {
    rd_kafka_conf_set_opaque(settings, &progress);
    rd_kafka_conf_set_dr_msg_cb(settings, on_delivered);
  }
  Client client(rd_kafka_new(type, settings, error.data(), error.size()), rd_kafka_destroy);
  if (!client) {
    rd_kafka_conf_destroy(settings);
    print_stderr("kafka-load: {}\n", error.data());
  }
  return client;
}

double seconds_since(Clock::time_point began) { return std::chrono::duration<double>(Clock::now() - began).count(); }

int report(std::uint64_t records, double seconds, const Histogram& latency) {
  nlohmann::json result{{"records", records}, {"records_per_second", static_cast<double>(records) / seconds}};
  if (latency.count() > 0) {
    result["latency_ns"] = {{"p50", latency.percentile(0.5).value_or(latency.max())},
                            {"p99", latency.percentile(0.99).value_or(latency.max())}};
  }
  fmt::print("{}\n", result.dump());
  return 0;
}

bool stuck(const Progress& progress) { return Clock::now() - progress.last > kTimeout; }

/// Writes `count` records; returns once each was acknowledged or refused.
void write_records(const Plan& plan, std::uint64_t count, Progress& progress) {
  const Client client = open_client(RD_KAFKA_PRODUCER, plan, progress);
  if (!client) return;
  std::string payload(plan.size, ' ');
  std::minstd_rand random(1);  // NOLINT: the same bytes in each run
  for (char& byte : payload) byte = static_cast<char>(random());
  const auto answered = [&] { return progress.acknowledged + progress.refused; };
  for (std::uint64_t sent = 0; sent < count && !stuck(progress);) {
    const auto partition = static_cast<std::int32_t>(sent % static_cast<std::uint64_t>(plan.partitions));
    const rd_kafka_resp_err_t error =
        rd_kafka_producev(client.get(), RD_KAFKA_V_TOPIC(plan.topic.c_str()), RD_KAFKA_V_PARTITION(partition),
                          RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_VALUE(payload.data(), payload.size()),
                          RD_KAFKA_V_OPAQUE(reinterpret_cast<void*>(monotonic_now())), RD_KAFKA_V_END);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
      if (++sent % kRecordsPerCall == 0) rd_kafka_poll(client.get(), 0);
      while (plan.wait && answered() < sent && !stuck(progress)) rd_kafka_poll(client.get(), kPollMs);
    } else if (error == RD_KAFKA_RESP_ERR__QUEUE_FULL) {
      rd_kafka_poll(client.get(), kPollMs);
    } else {
      print_stderr("kafka-load: {}\n", rd_kafka_err2str(error));
      return;
    }
  }
  while (answered() < count && !stuck(progress)) rd_kafka_poll(client.get(), kPollMs);
}

int produce(const Plan& plan) {
  std::vector<Progress> progress(static_cast<std::size_t>(plan.producers));
  const std::uint64_t each = plan.records / progress.size();
  const auto began = Clock::now();
  {
    std::vector<std::jthread> producers;
    producers.reserve(progress.size());
    for (Progress& one : progress) producers.emplace_back([&] { write_records(plan, each, one); });
  }
  const double seconds = seconds_since(began);
  std::uint64_t acknowledged = 0;
  Histogram latency;
  for (const Progress& one : progress) {
    acknowledged += one.acknowledged;
    latency.merge(one.latency);
  }
  if (acknowledged == each * progress.size()) return report(acknowledged, seconds, latency);
  print_stderr("kafka-load: {} of {} records were acknowledged\n", acknowledged, each * progress.size());
  return 1;
}

/// Timing starts at the first record, so that finding the partitions is not measured.
int consume(const Plan& plan) {
  Progress progress;
  const Client client = open_client(RD_KAFKA_CONSUMER, plan, progress);
  if (!client) return 2;
  rd_kafka_poll_set_consumer(client.get());
  const std::unique_ptr<rd_kafka_topic_partition_list_t, decltype(&rd_kafka_topic_partition_list_destroy)> partitions(
      rd_kafka_topic_partition_list_new(plan.partitions), rd_kafka_topic_partition_list_destroy);
  for (int i = 0; i < plan.partitions; ++i) {
    rd_kafka_topic_partition_list_add(partitions.get(), plan.topic.c_str(), i)->offset = RD_KAFKA_OFFSET_BEGINNING;
  }
  rd_kafka_assign(client.get(), partitions.get());
  const std::unique_ptr<rd_kafka_queue_t, decltype(&rd_kafka_queue_destroy)> queue(
      rd_kafka_queue_get_consumer(client.get()), rd_kafka_queue_destroy);
  std::array<rd_kafka_message_t*, kRecordsPerCall> messages{};
  std::uint64_t read = 0;
  auto began = Clock::now();
  while (read < plan.records && !stuck(progress)) {
    const ssize_t count = rd_kafka_consume_batch_queue(queue.get(), kPollMs, messages.data(), messages.size());
    if (read == 0) began = Clock::now();
    for (ssize_t i = 0; i < count; ++i) {
      rd_kafka_message_t* message = messages[static_cast<std::size_t>(i)];
      if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) ++read;
      rd_kafka_message_destroy(message);
    }
    if (count > 0) progress.last = Clock::now();
  }
  const double seconds = seconds_since(began);
  rd_kafka_consumer_close(client.get());
  if (read >= plan.records) return report(read, seconds, {});
  print_stderr("kafka-load: {} of {} records were read\n", read, plan.records);
  return 1;
}

}  // namespace
}  // namespace walrus::bench

int main(int argc, char** argv) {
  walrus::bench::Plan plan;
  CLI::App app("Writes or reads records with librdkafka, and prints the rate as JSON.", "kafka-load");
  app.require_subcommand(1);
  for (const char* name : {"produce", "consume"}) {
    CLI::App* command = app.add_subcommand(name);
    command->add_option("--addr", plan.address, "host:port of a broker")->required();
    command->add_option("--topic", plan.topic)->capture_default_str();
    command->add_option("--records", plan.records)->capture_default_str()->check(CLI::PositiveNumber);
    command->add_option("--size", plan.size, "bytes of a record's value")->capture_default_str();
    command->add_option("--partitions", plan.partitions, "of the topic; written in turn")->check(CLI::PositiveNumber);
    if (std::string_view(name) == "consume") continue;
    command->add_option("--producers", plan.producers)->check(CLI::Range(1, 1000));
    command->add_flag("--wait", plan.wait,
                      "each producer waits for the answer to a record before it writes the next one");
  }
  CLI11_PARSE(app, argc, argv);
  return app.got_subcommand("produce") ? walrus::bench::produce(plan) : walrus::bench::consume(plan);
}
