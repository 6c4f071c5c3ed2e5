// After the worst: one node is left of three. Its records are exported, and it becomes a cluster again.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "tests/harness/eventually.h"
#include "tests/harness/node.h"
#include "walrus/client/producer.h"

namespace walrus::test {
namespace {

using ::testing::HasSubstr;

Finished status_at(const Node& node, const char* seconds) {
  return run(
      {walrus_cli_path(), "--addr", "127.0.0.1:" + std::to_string(node.client_port()), "status", "--wait", seconds});
}

std::vector<nlohmann::json> json_lines(const std::string& text) {
  std::vector<nlohmann::json> lines;
  std::istringstream input(text);
  for (std::string line; std::getline(input, line);) lines.push_back(nlohmann::json::parse(line));
  return lines;
}

TEST(LostMajority, TheNodeThatIsLeftBecomesAClusterWithAllItsRecords) {
  Cluster cluster(3);
  cluster.start();
  Node& survivor = cluster.node(2);
  ASSERT_EQ(survivor.request("REGISTER lone replicas=1 partitions=3"), "OK");
  ASSERT_EQ(survivor.request("REGISTER logs replicas=3 segment_entries=10"), "OK");
  for (int i = 0; i < 25; ++i) ASSERT_EQ(survivor.request("PUT logs " + std::to_string(i)), "OK");
  ASSERT_EQ(survivor.request("COMMIT logs billing 7"), "OK 7");
  ASSERT_EQ(status_at(survivor, "50").ended.code, 0);
  EXPECT_EQ(survivor.force_new_cluster().ended.code, 3) << "it runs";
  cluster.node(1).kill_hard();
  cluster.node(3).kill_hard();
  ASSERT_TRUE(eventually([&] { return status_at(survivor, "0").output.contains("node 2 knows no Raft leader"); }));
  EXPECT_EQ(status_at(survivor, "0").ended.code, 1);
  survivor.kill_hard();

  const Finished forced = survivor.force_new_cluster();
  ASSERT_EQ(forced.ended.code, 0) << forced.errors;
  EXPECT_THAT(forced.output, HasSubstr("topic logs: records from offset 25 on may be missing"));
  EXPECT_THAT(forced.output, ::testing::ContainsRegex("topic lone.*: all records from offset 0 on are missing"));
  survivor.start_and_wait();
  EXPECT_EQ(survivor.request("APPEND logs 25"), "OK 25");
  for (const char* log : {"lone", "lone#1", "lone#2"})
    EXPECT_EQ(survivor.request(std::string("PUT ") + log + " x"), "OK");
  EXPECT_TRUE(survivor.request("READ logs billing max=1").starts_with("OK 7 1 8"));

  Node& other = cluster.node(3);
  other.start();
  EXPECT_EQ(other.wait_until_ended(), Ended{.code = 4}) << "its old directory is refused";
  std::filesystem::remove_all(other.folder());
  other.options().join = survivor.raft_address();
  other.start_and_wait();
  for (int i = 0; i <= 25; ++i) ASSERT_EQ(other.request("GET logs"), "OK " + std::to_string(i));
}

TEST(LostMajority, ExportReadsFilesAndLogWithoutAServer) {
  Cluster cluster(1);
  cluster.start();
  Node& node = cluster.node(1);
  ASSERT_EQ(node.request("REGISTER logs segment_entries=4"), "OK");
  for (int i = 0; i < 10; ++i) ASSERT_EQ(node.request("PUT logs record-" + std::to_string(i)), "OK");
  node.stop();
  node.start_and_wait();
  client::Producer producer({.endpoints = {{.host = "127.0.0.1", .port = std::to_string(node.client_port())}}});
  ASSERT_TRUE(producer.write("logs", {.value = "\xff\x01", .key = "k", .headers = {{"a", "1"}, {"a", "2"}}}).get());
  const auto exported = [&] { return run({walrus_cli_path(), "export", node.folder()}); };
  EXPECT_THAT(exported().errors, HasSubstr("stop it first"));
  node.kill_hard();  // the last record is in the write-ahead log alone

  std::vector<nlohmann::json> lines = json_lines(exported().output);
  ASSERT_EQ(lines.size(), 11u);
  for (std::size_t i = 0; i < 10; ++i) EXPECT_EQ(lines[i].at("value"), "record-" + std::to_string(i));
  EXPECT_GT(lines.back().at("timestamp_ms"), 1'700'000'000'000);
  lines.back().erase("timestamp_ms");
  EXPECT_EQ(lines.back(), nlohmann::json::parse(R"({"topic":"logs","partition":0,"offset":10,"key":"k",
      "headers":[{"name":"a","value":"1"},{"name":"a","value":"2"}],"value_base64":"/wE="})"));

  for (const auto& entry : std::filesystem::recursive_directory_iterator(node.folder() / "topics")) {
    const std::size_t at = entry.is_regular_file() ? read_file(entry).find("record-1") : std::string::npos;
    if (at != std::string::npos) std::fstream(entry.path()).seekp(static_cast<std::streamoff>(at)).put('X');
  }
  const Finished damaged = exported();
  EXPECT_EQ(damaged.ended.code, 1);
  EXPECT_THAT(damaged.errors, HasSubstr("from offset 1"));
  EXPECT_EQ(json_lines(damaged.output).size(), 10u);
}

}  // namespace
}  // namespace walrus::test
