// walrus-nemesis: the cluster and the faults of walrus-chaos, for a program that brings its own clients
// (tests/histories). The nodes have a directory as bucket, and Kafka clients get their responses through slow proxies.
//
//   it prints the addresses → a line on stdin begins the faults → it prints them once all are healed
//   → the end of stdin stops the nodes → it prints what the nodes have done wrong
//
// Each of the three is one line of JSON. When the machine refuses, it says why on stderr and exits with 2.

#include <CLI/CLI.hpp>
#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <chrono>
#include <cstdio>
#include <exception>
#include <filesystem>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

#include "tests/chaos/faulty_cluster.h"
#include "tests/chaos/nemesis.h"
#include "tests/chaos/replica_reader.h"
#include "tests/harness/eventually.h"

namespace walrus::chaos {
namespace {

using namespace std::chrono_literals;

struct DrivenOptions {
  std::uint64_t seed = 1;
  std::uint64_t seconds = 60;
  std::size_t nodes = 3;
  std::vector<std::string> kinds;
  std::vector<std::string> partitions;
  std::string folder;
  bool disable_io_uring = false;
};

void print_line(const nlohmann::json& line) {
  fmt::print("{}\n", line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  std::fflush(stdout);
}

void print_addresses(FaultyCluster& cluster) {
  std::vector<std::uint16_t> kafka_ports;
  for (const std::uint64_t id : cluster.ids()) kafka_ports.push_back(cluster.kafka_port(id));
  print_line(
      {{"bootstrap", cluster.kafka_servers()}, {"client_ports", cluster.ports().all()}, {"kafka_ports", kafka_ports}});
}

/// Returns the violations. No node is added or removed, so the addresses stay right.
std::vector<std::string> make_faults(FaultyCluster& cluster, const DrivenOptions& options) {
  Nemesis nemesis(cluster, {.seed = options.seed,
                            .at_a_time = options.nodes / 2 + 1,
                            .least_nodes = options.nodes,
                            .max_nodes = options.nodes,
                            .outages = true,
                            .kinds = {options.kinds.begin(), options.kinds.end()},
                            .topics = options.partitions,
                            .small_disks = {}});
  const auto end = Clock::now() + std::chrono::seconds(options.seconds);
  while (Clock::now() < end) {
    nemesis.step();
    std::this_thread::sleep_for(20ms);
  }
  nemesis.heal();
  std::vector<std::string> violations = nemesis.violations();
  if (!test::eventually([&] { return cluster.formed(); }, 120s)) violations.emplace_back("a node does not come back");
  print_line({{"faults", nemesis.told()}, {"counts", nemesis.counts()}});
  return violations;
}

void run_driven(const DrivenOptions& options) {
  const std::filesystem::path bucket = std::filesystem::absolute(options.folder) / "bucket";
  std::filesystem::create_directories(bucket);
  FaultyCluster cluster({.folder = options.folder,
                         .nodes = options.nodes,
                         .seed = options.seed,
                         .flags = {"--bucket", bucket.string(), "--backup-interval-s", "10", "--monitor-check-ms",
                                   "500", fmt::format("--disable-io-uring={}", options.disable_io_uring)},
                         .kafka_responses = LinkRule{.delay = 2ms, .late = 0.1, .max_lateness = 600ms}});
  cluster.start();
  print_addresses(cluster);
  std::vector<std::string> violations;
  if (options.disable_io_uring && cluster.node(cluster.ids().front()).metrics().at("io_uring") != false) {
    violations.emplace_back("the nodes use io_uring");
  }
  std::string line;
  if (std::getline(std::cin, line)) violations = make_faults(cluster, options);
  std::getline(std::cin, line);
  if (const std::string wrong = cluster.stop_all(); !wrong.empty()) violations.push_back("stop: " + wrong);
  for (const std::uint64_t id : cluster.ids()) {
    const std::string damage = damage_in(cluster.folder_of(id));
    if (!damage.empty()) violations.push_back(fmt::format("damage on node {}: {}", id, damage));
  }
  print_line({{"violations", violations}});
}

}  // namespace
}  // namespace walrus::chaos

int main(int argc, char** argv) {
  walrus::chaos::DrivenOptions options;
  CLI::App app("Runs real nodes under faults, for the clients of another program.");
  app.add_option("--seed", options.seed, "of the faults")->capture_default_str();
  app.add_option("--seconds", options.seconds, "of faults")->capture_default_str();
  app.add_option("--nodes", options.nodes)->capture_default_str()->check(CLI::Range(3, 9));
  app.add_option("--faults", options.kinds, "only these kinds, separated by commas")->delimiter(',');
  app.add_option("--partitions", options.partitions, "whose last copies are not wiped")->delimiter(',')->required();
  app.add_option("--folder", options.folder, "for data, logs and the bucket")->required();
  app.add_flag("--disable-io-uring", options.disable_io_uring, "the nodes write their files with threads");
  CLI11_PARSE(app, argc, argv);
  try {
    walrus::chaos::run_driven(options);
    return 0;
  } catch (const std::exception& error) {
    fmt::print(stderr, "walrus-nemesis: {}\n", error.what());
    return 2;
  }
}
