// With all disks full, only writers and what grows the metadata are refused. Nothing but Walrus fills the disks.
#include "tests/sim/disk_story.h"
#include "tests/sim/transactions/testbed.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

enum class Scarce { kBytes, kInodes };

class FullDisks : public DiskStory, public testing::TestWithParam<std::tuple<std::uint32_t, Scarce, std::uint64_t>> {
 protected:
  FullDisks() : DiskStory(std::get<2>(GetParam()), std::get<0>(GetParam()), lacks_inodes() ? 2 : 50) {}
  static bool lacks_inodes() { return std::get<1>(GetParam()) == Scarce::kInodes; }

  void SetUp() override {
    ASSERT_TRUE(form());
    for (const NodeId id : cluster_.ids()) {
      lacks_inodes() ? cluster_.disk(id).set_inodes(500) : cluster_.disk(id).set_capacity(56 * limits::kMiB);
    }
    for (const std::string& topic : topics_) ASSERT_EQ(request("REGISTER " + topic), "OK");
  }

  /// Until every topic has refused writes for some seconds.
  void fill() {
    io::TimePoint written = cluster_.world().now();
    for (int round = 0; cluster_.world().now() - written < 3s; ++round) {
      ASSERT_LT(round, 5'000) << "the disks do not fill";
      for (const std::string& topic : topics_) {
        if (put(topic, lacks_inodes() ? 20 : 60'000) == "OK") written = cluster_.world().now();
      }
      cluster_.world().run_for(20ms);
    }
  }

  const std::vector<std::string> topics_{"a", "b", "c"};
};

TEST_P(FullDisks, WritersAreToldWhyAndMakeNoSegments) {
  fill();
  cluster_.world().run_for(25s);  // large open segments are sealed once, and all that is in the WAL is written out
  fill();                         // those files took less disk space than was reserved for them
  const std::uint64_t before = segments_made("a");
  for (int attempt = 0; attempt < 200; ++attempt) {
    ASSERT_THAT(put("a", 60'000), HasSubstr("disk full"));
    cluster_.world().run_for(100ms);
  }
  EXPECT_EQ(segments_made("a"), before);
  EXPECT_THAT(request("REGISTER more"), HasSubstr("disk full"));
  EXPECT_THAT(request("COMMIT a newcomer 1"), HasSubstr("disk full"));
  for (const std::string& topic : topics_) expect_named(ProblemKind::kUnwritable, topic);
}

TEST_P(FullDisks, ReadsCommitsAndTheEndOfATransactionGoOn) {
  Invariants invariants(cluster_);
  Testbed bed(cluster_, invariants);
  ASSERT_TRUE(bed.start());
  TransactionalProducer producer(cluster_, bed.ledger, "id", Protocol::kV2);
  ASSERT_EQ(bed.await(producer.init()), KafkaError::kNone);
  ASSERT_EQ(bed.await(producer.write(kInputTopic)), KafkaError::kNone);
  ASSERT_EQ(request("COMMIT a readers 0"), "OK0");
  fill();
  for (const std::string& topic : topics_) expect_readable(topic);
  for (int commit = 0; commit < 2'000; ++commit) {  // many snapshots
    const int offset = 1 + commit % 2;
    ASSERT_EQ(request(fmt::format("SEEK a readers {}", offset)), fmt::format("OK{}", offset));
  }
  EXPECT_EQ(bed.await(producer.end(true)), KafkaError::kNone);
  bed.check();
  EXPECT_EQ(bed.violation(), "");
}

TEST_P(FullDisks, FailoversAndRestartsGoOn) {
  fill();
  for (const NodeId id : cluster_.ids()) {
    cluster_.cut_power(id, io::CrashModel::kLoseUnsynced);
    for (const std::string& topic : cluster_.up().empty() ? std::vector<std::string>() : topics_)
      expect_readable(topic);
    restart(id);
    ASSERT_TRUE(soon([&] { return cluster_.node(id)->ready() && cluster_.newest_view()->is_up(id); }));
    cluster_.world().run_for(5s);
  }
  for (const NodeId id : cluster_.ids()) cluster_.cut_power(id, io::CrashModel::kLoseUnsynced);
  for (const NodeId id : cluster_.ids()) restart(id);
  for (const std::string& topic : topics_) expect_readable(topic);
  ASSERT_EQ(request("DELETE a"), "OK");
  ASSERT_EQ(request("DELETE b"), "OK");
  expect_writable("c");
  expect_readable("c");
  expect_well();
}

TEST_P(FullDisks, WritesResumeWhenRetentionHasMadeRoom) {
  fill();
  for (const char* topic : {"a", "b"}) ASSERT_EQ(request(fmt::format("ALTER {} retention_ms=1000", topic)), "OK");
  expect_writable("c");
  expect_readable("c");
  expect_well();
  EXPECT_EQ(request("REGISTER more"), "OK");
}

INSTANTIATE_TEST_SUITE_P(OneAndThreeNodes, FullDisks,
                         testing::Combine(testing::Values(1U, 3U), testing::Values(Scarce::kBytes, Scarce::kInodes),
                                          testing::Range<std::uint64_t>(1, 3)));

class OneLargeSegment : public DiskStory, public testing::TestWithParam<std::uint32_t> {
 protected:
  OneLargeSegment() : DiskStory(1, GetParam(), 1'000'000) {}
};

TEST_P(OneLargeSegment, IsSealedOnFullDisksSoThatItCanBeTrimmed) {
  ASSERT_TRUE(form());
  for (const NodeId id : cluster_.ids()) cluster_.disk(id).set_capacity(56 * limits::kMiB);
  ASSERT_EQ(request("REGISTER a"), "OK");
  ASSERT_TRUE(soon([&] { return put("a", 60'000).contains("disk full"); }, 120s));
  EXPECT_TRUE(soon([&] { return request("TRIM a 1000000") != "OK0" && put("a", 60'000) == "OK"; })) << told();
}

INSTANTIATE_TEST_SUITE_P(OneAndThreeNodes, OneLargeSegment, testing::Values(1U, 3U));

class HiddenQuota : public DiskStory, public testing::TestWithParam<std::uint32_t> {
 protected:
  HiddenQuota() : DiskStory(1, GetParam(), 50) {}
};

// With a hidden quota the node cannot keep a reserve, but it notices and reports the file system's refusal.
TEST_P(HiddenQuota, ARefusalOfTheFileSystemCountsAsAFullDisk) {
  ASSERT_TRUE(form());
  ASSERT_EQ(request("REGISTER a"), "OK");
  for (const NodeId id : cluster_.ids()) {
    cluster_.disk(id).set_capacity(cluster_.disk(id).used_bytes() + 8 * limits::kMiB);
    cluster_.disk(id).hide_capacity();
  }
  ASSERT_TRUE(soon([&] { return put("a", 60'000).contains("disk full"); }, 120s)) << told();
  const std::uint64_t before = segments_made("a");
  EXPECT_GT(health_of(cluster_).problems.count(ProblemKind::kDiskFull), 0U) << told();
  for (int attempt = 0; attempt < 100; ++attempt) (void)put("a", 60'000), cluster_.world().run_for(100ms);
  EXPECT_LE(segments_made("a"), before + 10);
  for (const NodeId id : cluster_.ids()) cluster_.disk(id).set_capacity(UINT64_MAX);
  expect_writable("a");
  expect_readable("a");
  expect_well();
}

INSTANTIATE_TEST_SUITE_P(OneAndThreeNodes, HiddenQuota, testing::Values(1U, 3U));

}  // namespace
}  // namespace walrus::sim
