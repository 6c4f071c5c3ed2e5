// Nodes whose Raft log has lost its end, while their segments are intact: no id is given again, and no record deleted.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "tests/harness/eventually.h"
#include "tests/harness/node.h"
#include "tests/harness/process.h"
#include "tests/harness/temp_dir.h"

namespace walrus::test {
namespace {

class OldMetadata : public ::testing::Test {
 protected:
  static void put(const Node& node, const std::string& topic, int from, int to) {
    Connection connection = node.connect();
    for (int i = from; i < to; ++i) ASSERT_EQ(connection.request("PUT " + topic + " old-" + std::to_string(i)), "OK");
  }

  /// The node must be stopped, for this function and the next.
  void save_metadata(const Node& node) const { std::filesystem::copy(node.folder() / "raft", saved(node)); }
  /// Without its witness, as in a directory of an older version, only the segments show that the metadata is old.
  void put_metadata_back(const Node& node, bool keeps_witness = false) const {
    if (!keeps_witness) std::filesystem::remove(node.folder() / "witness/raft");
    std::filesystem::remove_all(node.folder() / "raft");
    std::filesystem::copy(saved(node), node.folder() / "raft");
  }

  /// Leaves `logs` with 5 records when the metadata is saved, and then with 35 on one node or 200 on three. Stops them.
  void write_beyond_saved_metadata(Cluster& cluster) const {
    cluster.start();
    ASSERT_EQ(cluster.node(1).request("REGISTER logs segment_entries=10"), "OK");
    put(cluster.node(1), "logs", 0, 5);
    cluster.stop();
    for (std::size_t id = 1; id <= cluster.size(); ++id) save_metadata(cluster.node(id));
    cluster.start();
    ASSERT_TRUE(eventually([&] { return cluster.node(1).request("PUT logs old-5") == "OK"; }));
    put(cluster.node(1), "logs", 6, cluster.size() == 1 ? 35 : 200);
    cluster.stop();
  }

  static void expect_refusal(Node& node, const std::string& cause) {
    const auto before = segment_files(node);
    ASSERT_FALSE(before.empty());
    node.start();
    EXPECT_EQ(node.wait_until_ended(), Ended{.code = 6});
    EXPECT_THAT(node.errors(), ::testing::HasSubstr(cause));
    EXPECT_EQ(segment_files(node), before);
  }

  /// Leaves `logs` with 400 records in 200 segments.
  static void fill_raft_log(const Node& node) {
    ASSERT_EQ(node.request("REGISTER logs segment_entries=2"), "OK");
    put(node, "logs", 0, 400);
  }
  /// Returns the new content of the file.
  static std::string zero_second_block(const std::filesystem::path& log) {
    std::fstream(log).seekp(4096) << std::string(4096, '\0');
    return read_file(log);
  }

  static std::string force(const Node& node) {
    const Finished forced = node.force_new_cluster();
    EXPECT_EQ(forced.ended.code, 0) << forced.errors;
    return forced.output;
  }

  static void expect_records(const Node& node, const std::string& topic, int count) {
    Connection connection = node.connect();
    for (int i = 0; i < count; ++i) ASSERT_EQ(connection.request("GET " + topic), "OK old-" + std::to_string(i));
  }

  static std::filesystem::path file_with(const Node& node, const std::string& record) {
    for (const auto& [path, content] : segment_files(node)) {
      if (content.contains(record)) return path;
    }
    return {};
  }

  static std::size_t exported_records(const Node& node) {
    return std::ranges::count(run({walrus_cli_path(), "export", node.folder()}).output, '\n');
  }

  static std::map<std::string, std::string> segment_files(const Node& node) {
    std::map<std::string, std::string> contents;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(node.folder() / "topics")) {
      if (entry.path().extension() == ".log") contents[entry.path()] = read_file(entry);
    }
    return contents;
  }

 private:
  std::filesystem::path saved(const Node& node) const { return saved_ / std::to_string(node.id()); }

  TempDir saved_;
};

TEST_F(OldMetadata, StopsASingleNodeUntilTheUnknownSegmentsAreTakenFromTheirFiles) {
  Cluster one(1);
  write_beyond_saved_metadata(one);
  Node& node = one.node(1);
  put_metadata_back(node);
  expect_refusal(node, "1.log (unknown segments: 3)");
  EXPECT_EQ(exported_records(node), 35u);

  EXPECT_THAT(force(node),
              ::testing::HasSubstr("topic logs: its segments from offset 10 on were found by their files"));
  node.start_and_wait();
  expect_records(node, "logs", 35);
  for (int i = 35; i < 50; ++i) ASSERT_EQ(node.request("APPEND logs new"), "OK " + std::to_string(i));
  node.stop();
  EXPECT_EQ(run({walrus_cli_path(), "inspect", node.folder(), "--verify"}).ended.code, 0);
}

TEST_F(OldMetadata, NamesASegmentWhoseFileIsGoneAndGivesNoOffsetTwice) {
  Cluster one(1);
  write_beyond_saved_metadata(one);
  Node& node = one.node(1);
  put_metadata_back(node);
  std::filesystem::remove(file_with(node, "old-10"));
  EXPECT_THAT(force(node), ::testing::HasSubstr("topic logs: offsets 10 to 19 are missing\n"));
  node.start_and_wait();
  EXPECT_THAT(node.request("FETCH logs 9"), ::testing::HasSubstr("old-9"));
  EXPECT_THAT(node.request("FETCH logs 20"), ::testing::HasSubstr("old-20"));
  EXPECT_EQ(node.request("APPEND logs new"), "OK 35");
}

TEST_F(OldMetadata, SaysThatAMissingFirstSegmentMayHaveBeenDeleted) {
  Cluster one(1);
  write_beyond_saved_metadata(one);
  put_metadata_back(one.node(1));
  std::filesystem::remove(file_with(one.node(1), "old-0"));
  EXPECT_THAT(force(one.node(1)),
              ::testing::HasSubstr("offsets 0 to 9 are missing, or retention or a trim had deleted"));
}

TEST_F(OldMetadata, SetsSegmentsAsideThatDoNotContinueTheirPartition) {
  Cluster one(1);
  write_beyond_saved_metadata(one);
  Node& node = one.node(1);
  put_metadata_back(node);
  const std::filesystem::path second = file_with(node, "old-10");
  std::filesystem::copy_file(file_with(node, "old-0"), second, std::filesystem::copy_options::overwrite_existing);
  EXPECT_THAT(force(node),
              ::testing::HasSubstr("does not know segment 3; its records from offset 30 on are not served"));
  node.start_and_wait();
  for (int i = 10; i < 40; ++i) ASSERT_EQ(node.request("APPEND logs new"), "OK " + std::to_string(i));
  ASSERT_EQ(node.request("DELETE logs"), "OK");
  node.stop();
  std::string kept;
  for (const auto& file : std::filesystem::directory_iterator(node.folder() / "quarantine")) {
    if (file.path().extension() == ".log") kept += run({walrus_cli_path(), "export", file.path()}).output;
  }
  for (int i = 20; i < 35; ++i) EXPECT_TRUE(kept.contains("\"value\":\"old-" + std::to_string(i))) << i;
}

TEST_F(OldMetadata, WithAZeroedBlockInTheLogOfASingleNodeKeepsWhatComesAfterIt) {
  Cluster one(1);
  one.start();
  Node& node = one.node(1);
  fill_raft_log(node);
  ASSERT_EQ(node.request("REGISTER newest"), "OK");
  put(node, "newest", 0, 3);
  ASSERT_EQ(node.request("COMMIT newest readers 2"), "OK 2");
  node.stop();
  const std::string damaged = zero_second_block(node.folder() / "raft/log-0000000000000001");
  expect_refusal(node, "go on with what is intact with `walrusd --force-new-cluster`");

  EXPECT_THAT(force(node), ::testing::ContainsRegex("entries [0-9]+ to [0-9]+ of the Raft log are lost"));
  node.start_and_wait();
  expect_records(node, "logs", 400);
  expect_records(node, "newest", 3);
  EXPECT_THAT(node.request("READ newest readers max=1"), ::testing::HasSubstr("old-2"));
  EXPECT_EQ(node.request("APPEND logs new"), "OK 400");
  EXPECT_EQ(read_file(*std::filesystem::directory_iterator(node.folder() / "quarantine")), damaged);
}

TEST_F(OldMetadata, WithAGapKeepsATopicThatWasNotCompactedYet) {
  Cluster one(1);
  one.start();
  Node& node = one.node(1);
  ASSERT_EQ(node.request("REGISTER keyed cleanup.policy=compact"), "OK");
  fill_raft_log(node);
  node.stop();
  zero_second_block(node.folder() / "raft/log-0000000000000001");
  EXPECT_THAT(force(node), ::testing::Not(::testing::HasSubstr("are removed")));
  node.start_and_wait();
  expect_records(node, "logs", 400);
  EXPECT_THAT(node.request("STATE keyed"), ::testing::Not(::testing::StartsWith("ERR")));
}

TEST_F(OldMetadata, ThatLacksATopicOrIsMissingStopsASingleNode) {
  Cluster one(1);
  one.start();
  Node& node = one.node(1);
  node.stop();
  save_metadata(node);
  node.start_and_wait();
  ASSERT_EQ(node.request("REGISTER logs partitions=2"), "OK");
  put(node, "logs#1", 0, 5);
  node.stop();
  put_metadata_back(node);
  expect_refusal(node, "0.log (unknown segments: 1)");
  ASSERT_TRUE(std::filesystem::remove(node.folder() / "raft/log-0000000000000001"));
  expect_refusal(node, "log-0000000000000001: the file is missing");  // the refused start has written a witness
  ASSERT_TRUE(std::filesystem::remove(node.folder() / "witness/raft"));
  expect_refusal(node, "has a vote, but its log is missing or empty");
  EXPECT_EQ(exported_records(node), 5u);
}

TEST_F(OldMetadata, ThatKnowsAllSegmentsIsNoticedByTheWitness) {
  Cluster one(1);
  one.start();
  Node& node = one.node(1);
  ASSERT_EQ(node.request("REGISTER logs"), "OK");
  put(node, "logs", 0, 5);
  node.stop();
  save_metadata(node);
  node.start_and_wait();
  ASSERT_EQ(node.request("COMMIT logs readers 3"), "OK 3");
  node.stop();
  put_metadata_back(node, true);
  expect_refusal(node, "the log has lost its end");

  EXPECT_THAT(force(node), ::testing::HasSubstr("positions of groups may be missing"));
  node.start_and_wait();
  EXPECT_EQ(node.request("APPEND logs new"), "OK 5");
  node.stop();
}

TEST_F(OldMetadata, OfOneNodeWithItsWitnessIsReplacedFromTheOthers) {
  Cluster cluster(3);
  write_beyond_saved_metadata(cluster);
  put_metadata_back(cluster.node(1), true);
  cluster.start();
  EXPECT_THAT(cluster.node(1).errors(), ::testing::HasSubstr("this node joins as a new member"));
  Connection connection = cluster.node(1).connect();
  for (int i = 0; i < 200; ++i) ASSERT_EQ(connection.request("GET logs"), "OK old-" + std::to_string(i));
  cluster.stop();
}

TEST_F(OldMetadata, OfOneNodeIsCompletedByTheOthers) {
  Cluster cluster(3);
  write_beyond_saved_metadata(cluster);
  put_metadata_back(cluster.node(2));
  cluster.start();
  Connection connection = cluster.node(2).connect();
  for (int i = 0; i < 200; ++i) ASSERT_EQ(connection.request("GET logs"), "OK old-" + std::to_string(i));
  cluster.stop();
}

TEST_F(OldMetadata, OfAllNodesStopsAMajority) {
  Cluster cluster(3);
  write_beyond_saved_metadata(cluster);
  for (std::size_t id = 1; id <= 3; ++id) put_metadata_back(cluster.node(id));
  for (std::size_t id = 1; id <= 3; ++id) cluster.node(id).start();
  const auto has_refused = [&](std::size_t id) {
    return !cluster.node(id).running() && cluster.node(id).errors().contains("is older than the segments");
  };
  EXPECT_TRUE(eventually([&] { return std::ranges::count_if(std::vector<std::size_t>{1, 2, 3}, has_refused) >= 2; }));
}

}  // namespace
}  // namespace walrus::test
