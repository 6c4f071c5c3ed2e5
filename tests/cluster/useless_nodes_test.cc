// Nodes that are up and of no use to topics, and topics whose cluster has lost its Raft leader.
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <set>
#include <string>
#include <thread>

#include "tests/harness/eventually.h"
#include "tests/harness/node.h"

namespace walrus::test {
namespace {

using namespace std::chrono_literals;

std::uint64_t leader_of(const Node& asked, const std::string& topic) {
  return asked.state(topic).at("segments").back().at("leader_node");
}

TEST(DegradedNode, WithAnOlderDirectoryTakesPartAgain) {
  Cluster cluster(3);
  cluster.start();
  Node& stale = cluster.node(3);
  stale.stop();
  const std::filesystem::path backup = cluster.folder().path() / "backup";
  std::filesystem::copy(stale.folder(), backup, std::filesystem::copy_options::recursive);
  stale.start_and_wait();
  cluster.wait_until_formed();
  ASSERT_TRUE(eventually([&] { return cluster.node(1).request("NODES").find("stopping") == std::string::npos; }));
  std::set<std::string> topics;
  std::set<std::uint64_t> leaders;
  for (int i = 0; i < 20 && leaders.size() < 3; ++i) {
    const std::string topic = "logs-" + std::to_string(i);
    ASSERT_EQ(cluster.node(1).request("REGISTER " + topic + " replicas=3"), "OK");
    ASSERT_EQ(cluster.node(1).request("PUT " + topic + " old"), "OK");
    topics.insert(topic);
    leaders.insert(leader_of(cluster.node(1), topic));
  }
  ASSERT_EQ(leaders.size(), 3u);
  stale.kill_hard();
  std::filesystem::remove_all(stale.folder());
  std::filesystem::rename(backup, stale.folder());
  stale.start_and_wait();
  for (const std::string& topic : topics) {
    std::string reply;
    EXPECT_TRUE(eventually([&] { return (reply = cluster.node(2).request("PUT " + topic + " new")) == "OK"; }))
        << reply;
    EXPECT_EQ(stale.request("GET " + topic), "OK old");
    EXPECT_EQ(stale.request("GET " + topic), "OK new");
  }
  cluster.stop();
}

TEST(DegradedNode, TopicsGoOnWithoutARaftLeader) {
  Cluster cluster(5);
  cluster.start();
  ASSERT_EQ(cluster.node(1).request("REGISTER logs replicas=3 segment_entries=10"), "OK");
  ASSERT_EQ(cluster.node(1).request("PUT logs x"), "OK");
  const auto open = cluster.node(1).state("logs").at("segments").back();
  const std::uint64_t leader = open.at("leader_node");
  std::set<std::uint64_t> kept = {leader};
  for (const std::uint64_t replica : open.at("replicas")) {
    if (kept.size() < 2) kept.insert(replica);
  }
  for (std::uint64_t number = 1; number <= 5; ++number) {
    if (!kept.contains(number)) cluster.node(number).kill_hard();
  }
  const Node& node = cluster.node(leader);
  const auto until = std::chrono::steady_clock::now() + 5s;
  int written = 0;
  while (std::chrono::steady_clock::now() < until) {
    const std::string reply = node.request("PUT logs x");
    ASSERT_EQ(reply, "OK") << "after " << written << " more records";
    ++written;
    std::this_thread::sleep_for(10ms);
  }
  EXPECT_GT(written, 10) << "more than a segment takes";
  for (std::uint64_t number = 1; number <= 5; ++number) {
    if (!kept.contains(number)) cluster.node(number).start();
  }
  cluster.wait_until_formed();
  std::string reply;
  EXPECT_TRUE(eventually([&] { return (reply = node.request("PUT logs x")) == "OK"; })) << reply;
  EXPECT_TRUE(eventually([&] { return node.state("logs").at("segments").size() > 1; }));
  cluster.stop();
}

TEST(DegradedNode, ThatIsGoneIsNamedOnceInTheLogsOfOthers) {
  Cluster cluster(3);
  cluster.start();
  EXPECT_EQ(read_file("/proc/" + std::to_string(cluster.node(3).pid()) + "/comm"), "walrusd\n");
  cluster.node(3).kill_hard();
  const std::string line = "cannot reach node 3 at " + cluster.node(3).raft_address() + ": Connection refused";
  ASSERT_TRUE(eventually([&] { return cluster.node(2).errors().contains(line); })) << cluster.node(2).errors();
  cluster.node(3).start();
  ASSERT_TRUE(eventually([&] { return cluster.node(2).errors().contains("is reached again"); }));
  EXPECT_EQ(cluster.node(2).errors().find(line), cluster.node(2).errors().rfind(line));
  cluster.stop();
}

}  // namespace
}  // namespace walrus::test
