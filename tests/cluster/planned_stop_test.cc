// Nodes are stopped and started again one by one, as for an upgrade, while clients of every node write.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <set>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "tests/harness/eventually.h"
#include "tests/harness/node.h"
#include "tests/harness/process.h"
#include "walrus/client/client.h"

namespace walrus::test {
namespace {

/// Writes numbered records, several at a time. No request of it may be executed twice, so the client cannot hide an
/// unknown outcome.
class Writer {
 public:
  Writer(std::vector<client::Endpoint> nodes, std::string topic, std::string name)
      : client_({.endpoints = std::move(nodes), .connections = 1}), topic_(std::move(topic)), name_(std::move(name)) {}

  void run(const std::stop_token& stop) {
    std::deque<client::Pending<client::Result<void>>> in_flight;
    while (!stop.stop_requested() || !in_flight.empty()) {
      while (!stop.stop_requested() && in_flight.size() < 16) {
        in_flight.push_back(client_.put(topic_, name_ + std::to_string(sent_++)));
      }
      const auto begun = std::chrono::steady_clock::now();
      const client::Result<void> stored = in_flight.front().get();
      in_flight.pop_front();
      longest_wait_ = std::max(longest_wait_, std::chrono::steady_clock::now() - begun);
      if (!stored) errors_.push_back(stored.error().text);
    }
  }
  int sent() const { return sent_; }
  const std::vector<std::string>& errors() const { return errors_; }
  double longest_wait() const { return std::chrono::duration<double>(longest_wait_).count(); }

 private:
  client::Client client_;
  const std::string topic_;
  const std::string name_;
  int sent_ = 0;
  std::vector<std::string> errors_;
  std::chrono::steady_clock::duration longest_wait_{};
};

TEST(PlannedStop, CostsNoClientOfAnyNodeAnError) {
  Cluster cluster(3);
  cluster.start();
  std::vector<client::Endpoint> nodes;
  std::string addresses;
  for (std::size_t number = 1; number <= 3; ++number) {
    const std::string port = std::to_string(cluster.node(number).client_port());
    nodes.push_back({.host = "127.0.0.1", .port = port});
    addresses += (number > 1 ? ",127.0.0.1:" : "127.0.0.1:") + port;
  }
  ASSERT_EQ(cluster.node(1).request("REGISTER logs replicas=3"), "OK");
  ASSERT_EQ(cluster.node(1).request("REGISTER idle replicas=3"), "OK");

  std::deque<Writer> writers;
  std::vector<std::jthread> threads;
  for (std::size_t number = 0; number < 3; ++number) {  // each begins at another node
    Writer& writer = writers.emplace_back(nodes, "logs", std::to_string(number) + "-");
    threads.emplace_back([&writer](const std::stop_token& stop) { writer.run(stop); });
    std::ranges::rotate(nodes, nodes.begin() + 1);
  }
  const auto status = [&] {
    return run({walrus_cli_path(), "--addr", addresses, "status", "--wait", "60"}, {}, {}, std::chrono::minutes(2));
  };
  for (std::size_t number = 1; number <= 3; ++number) {
    const Finished well = status();
    ASSERT_EQ(well.ended.code, 0) << well.output;
    cluster.node(number).stop();
    cluster.node(number).start();
  }
  const Finished well = status();
  EXPECT_EQ(well.ended.code, 0) << well.output;
  threads.clear();

  std::multiset<std::string> expected;
  for (std::size_t number = 0; number < 3; ++number) {
    EXPECT_THAT(writers[number].errors(), ::testing::IsEmpty());
    for (int i = 0; i < writers[number].sent(); ++i) expected.insert(std::to_string(number) + "-" + std::to_string(i));
    RecordProperty("longest_wait_" + std::to_string(number), std::to_string(writers[number].longest_wait()));
  }
  const Finished read = run({walrus_cli_path(), "--addr", addresses, "tail", "logs", "--from", "earliest"}, {}, {},
                            std::chrono::minutes(2));
  std::multiset<std::string> found;
  for (std::size_t at = 0; at < read.output.size();) {
    const std::size_t end = read.output.find('\n', at);
    found.insert(read.output.substr(at, end - at));
    at = end + 1;
  }
  EXPECT_TRUE(found == expected) << found.size() << " records found, " << expected.size() << " written";
  cluster.stop();
}

}  // namespace
}  // namespace walrus::test
