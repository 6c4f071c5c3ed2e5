// Kafka clients of three nodes, while segments roll and a node dies.
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <string>
#include <thread>
#include <tuple>
#include <vector>

#include "tests/harness/eventually.h"
#include "tests/kafka/kafka_node.h"

namespace walrus::test {
namespace {

class KafkaCluster : public ::testing::Test {
 protected:
  void SetUp() override {
    for (std::size_t number = 1; number <= 3; ++number) {
      ports_.push_back(free_port());
      cluster_.node(number).options().flags = {"--kafka-port", std::to_string(ports_.back())};
    }
    cluster_.start();
  }
  void TearDown() override { cluster_.kill_hard(); }

  static std::string numbers(int first, int end) {
    std::string lines;
    for (int i = first; i < end; ++i) lines += std::to_string(i) + "\n";
    return lines;
  }

  std::vector<std::uint16_t> ports_;
  Cluster cluster_{3, {{"WALRUS_MAX_SEGMENT_ENTRIES", "1000"}}};
};

const std::vector<std::string> kIdempotent = {
    "-P", "-t", "logs", "-X", "enable.idempotence=true", "-X", "batch.num.messages=100"};

TEST_F(KafkaCluster, SeesNothingOfRolls) {
  kcat(ports_[0], kIdempotent, numbers(0, 10'000));
  EXPECT_GT(cluster_.node(1).state("logs").at("segments").size(), 5U);
  for (const std::uint16_t port : ports_) EXPECT_EQ(consume_all(port, "logs"), numbers(0, 10'000));
}

TEST_F(KafkaCluster, GoesOnWhenANodeDies) {
  kcat(ports_[0], kIdempotent, numbers(0, 1'500));
  const std::size_t leader = cluster_.node(1).state("logs").at("segments").back().at("leader_node");
  cluster_.node(leader).kill_hard();
  const std::uint16_t port = ports_[leader % 3];  // of another node
  kcat(port, kIdempotent, numbers(1'500, 5'000));
  EXPECT_EQ(consume_all(port, "logs"), numbers(0, 5'000));
}

/// How often a consumer was given its partitions, by what kcat says.
std::size_t count_rebalances(const std::filesystem::path& errors) {
  const std::string said = read_file(errors);
  std::size_t count = 0;
  for (auto at = said.find(": assigned"); at != std::string::npos; at = said.find(": assigned", at + 1)) ++count;
  return count;
}

TEST_F(KafkaCluster, NeitherARestartNorACrashCostsAGroupARebalance) {
  kcat(ports_[0], kIdempotent, numbers(0, 10));
  const auto output = cluster_.folder().path() / "read";
  const auto errors = cluster_.folder().path() / "said";
  std::string servers;
  for (const std::uint16_t port : ports_) servers += "127.0.0.1:" + std::to_string(port) + ",";
  // kcat ends when it has a connection to no node, so it keeps one to each: it would connect only where it has to,
  // and wait up to ten seconds before it tries a node again.
  Process consumer =
      Process::start({.arguments = {"/usr/bin/kcat", "-b", servers, "-u", "-X", "auto.offset.reset=earliest", "-X",
                                    "heartbeat.interval.ms=500", "-X", "enable.sparse.connections=false", "-X",
                                    "reconnect.backoff.max.ms=100", "-G", "readers", "logs"},
                      .output = output,
                      .errors = errors});
  const auto reads_up_to = [&](int end) { return eventually([&] { return read_file(output) == numbers(0, end); }); };
  ASSERT_TRUE(reads_up_to(10)) << read_file(errors);
  const auto go_on = std::chrono::seconds(2);  // several heartbeats
  for (std::size_t number = 1; number <= 3; ++number) {
    cluster_.node(number).stop();
    cluster_.node(number).start_and_wait();
    cluster_.wait_until_formed();
    std::this_thread::sleep_for(go_on);
  }
  kcat(ports_[0], kIdempotent, numbers(10, 20));
  EXPECT_TRUE(reads_up_to(20)) << read_file(errors);
  EXPECT_EQ(count_rebalances(errors), 1U) << read_file(errors);

  // One of the three nodes coordinates the group.
  for (std::size_t number = 1; number <= 3; ++number) {
    cluster_.node(number).kill_hard();
    std::this_thread::sleep_for(go_on);
    cluster_.node(number).start_and_wait();
    cluster_.wait_until_formed();
  }
  kcat(ports_[0], kIdempotent, numbers(20, 30));
  EXPECT_TRUE(reads_up_to(30)) << read_file(output);
  EXPECT_EQ(count_rebalances(errors), 1U) << read_file(errors);
  consumer.signal(SIGTERM);
  EXPECT_TRUE(consumer.wait());
}

}  // namespace
}  // namespace walrus::test
