// A node whose record files are put back from an older backup, while its metadata stays: what is there can be read,
// what is missing is named, and nothing is written over it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "tests/harness/node.h"
#include "tests/harness/process.h"

namespace walrus::test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

class Backup : public ::testing::Test {
 protected:
  static void put(const Node& node, int from, int to) {
    Connection connection = node.connect();
    for (int i = from; i < to; ++i) ASSERT_EQ(connection.request("PUT logs " + std::to_string(i)), "OK");
  }
  /// Backs up the record files of a stopped node.
  static void take(const Node& node) {
    for (const char* part : {"topics", "shard_0", "shard_1"}) {
      if (std::filesystem::exists(node.folder() / part)) copy(node.folder() / part, backup_of(node) / part);
    }
  }
  static void put_back(const Node& node) {
    for (const auto& part : std::filesystem::directory_iterator(backup_of(node))) {
      std::filesystem::remove_all(node.folder() / part.path().filename());
      copy(part.path(), node.folder() / part.path().filename());
    }
  }
  static Finished inspect(const Node& node) { return run({walrus_cli_path(), "inspect", node.folder(), "--verify"}); }

 private:
  static std::filesystem::path backup_of(const Node& node) {
    return node.folder().parent_path().parent_path() / ("backup-" + std::to_string(node.id()));
  }
  static void copy(const std::filesystem::path& from, const std::filesystem::path& to) {
    std::filesystem::create_directories(to.parent_path());
    std::filesystem::copy(from, to, std::filesystem::copy_options::recursive);
  }
};

TEST_F(Backup, OfTheOnlyCopyCanBeReadAndIsNotWrittenOver) {
  Cluster one(1);
  one.start();
  Node& node = one.node(1);
  ASSERT_EQ(node.request("REGISTER logs segment_entries=20"), "OK");
  put(node, 0, 30);
  node.stop();
  take(node);
  EXPECT_EQ(inspect(node).ended.code, 0) << inspect(node).output;
  node.start_and_wait();
  put(node, 30, 50);
  ASSERT_EQ(node.request("COMMIT logs done 50"), "OK 50");
  node.stop();
  EXPECT_EQ(inspect(node).ended.code, 0) << inspect(node).output;
  put_back(node);
  const Finished found = inspect(node);
  EXPECT_EQ(found.ended.code, 1) << found.output;
  EXPECT_THAT(found.output, AllOf(HasSubstr("segment 1: offsets 30 to 39 are missing, the copy here ends at 30"),
                                  HasSubstr("segment 2: offsets 40 to 49 are missing"), Not(HasSubstr("no damage"))));

  for (int start = 0; start < 2; ++start) {  // the node still knows of the loss after a restart
    node.start_and_wait();
    EXPECT_THAT(node.request("FETCH logs 0 max=20"), StartsWith("OK 0 20 20 "));
    EXPECT_THAT(node.request("FETCH logs 29 max=20"), StartsWith("OK 29 1 30 "));
    EXPECT_THAT(node.request("FETCH logs 30 max=20"), StartsWith("ERR corrupt data"));
    EXPECT_THAT(node.request("READ logs fresh-" + std::to_string(start) + " max=20"), StartsWith("OK 0 20 20 "));
    EXPECT_THAT(node.request("READ logs done max=20"), StartsWith("ERR corrupt data"));
    EXPECT_THAT(node.request("SEEK logs done 0"), StartsWith("ERR corrupt data"));
    EXPECT_THAT(node.request("PUT logs new"), HasSubstr("RECOVER logs lose-data"));
    node.stop();
  }
  EXPECT_THAT(node.errors(),
              AllOf(HasSubstr("logs segment 1: the copy here is damaged: corrupt data: it ends at 30"),
                    HasSubstr("logs segment 2: the only copy ends at offset 40, and 40 to 49 are missing")));
  node.start_and_wait();
  ASSERT_EQ(node.request("RECOVER logs lose-data"), "OK");
  EXPECT_EQ(node.request("PUT logs new"), "OK");
  EXPECT_THAT(node.request("READ logs done max=20"), HasSubstr("new"));
  node.stop();
}

TEST_F(Backup, OfOneReplicaLosesToTheOthers) {
  Cluster cluster(3);
  cluster.start();
  Node& stale = cluster.node(2);
  ASSERT_EQ(cluster.node(1).request("REGISTER logs replicas=3 segment_entries=20"), "OK");
  put(cluster.node(1), 0, 30);
  stale.stop();
  take(stale);
  stale.start_and_wait();
  put(cluster.node(1), 30, 70);
  stale.stop();
  put_back(stale);
  stale.start_and_wait();
  put(cluster.node(3), 70, 100);
  Connection connection = stale.connect();
  for (int i = 0; i < 100; ++i) ASSERT_EQ(connection.request("GET logs"), "OK " + std::to_string(i));
  cluster.stop();
}

}  // namespace
}  // namespace walrus::test
