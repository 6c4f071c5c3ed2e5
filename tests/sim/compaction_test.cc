// Compaction in whole clusters: under random faults, with a power cut at each step of a pass, and as clients see it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "tests/sim/chaos.h"
#include "tests/sim/text_client.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

TEST(CompactionSim, ReadersGetTheRightTableUnderFaultsAndAfterAReplicaWasAway) {
  for (const std::uint64_t seed : {1, 2}) {
    const ChaosReport report = run_chaos({.seed = seed, .duration = 15s, .workloads = {"compaction"}});
    EXPECT_EQ(report.wrong, "") << "seed " << seed;
    EXPECT_GT(report.acknowledged, 100u);
    EXPECT_GT(report.delivered, 100u);
  }
}

class CompactedTopic : public testing::Test {
 protected:
  void create(const std::string& more = "") {
    ASSERT_TRUE(cluster_.form());
    ASSERT_EQ(call("REGISTER t cleanup.policy=compact max.compaction.lag.ms=2000 " + more), "OK");
  }
  std::string call(const std::string& request) { return ask(cluster_, cluster_.up().front(), request); }
  /// A record for each letter, which is its key and its value; a capital is the tombstone of that key.
  std::string put(std::string_view keys, const std::string& options = "") {
    std::string request = fmt::format("MPUT t {}{}\n", keys.size(), options);
    for (const char letter : keys) {
      const std::string key(1, static_cast<char>(std::tolower(letter)));
      const bool deletes = key[0] != letter;
      EXPECT_TRUE(protocol::append_record(request, {.key = key, .value = deletes ? "" : key, .null_value = deletes}));
    }
    return call(request);
  }
  /// The values that a reader gets through this node; '-' for a tombstone.
  std::string values(NodeId node) {
    std::string all;
    for (std::string from = "0";;) {
      const std::string reply = ask(cluster_, node, "FETCH t " + from);
      std::uint64_t first = 0, count = 0;
      if (std::sscanf(reply.c_str(), "OK%lu %lu", &first, &count) != 2) return reply;
      if (count == 0) return all;
      for (const std::string& value : values_of(reply)) all += value.empty() ? "-" : value;
      from = std::to_string(first + count);
    }
  }
  metadata::PartitionPtr topic() const { return cluster_.newest_view()->find_partition("t"); }
  bool within(io::Duration time, const std::function<bool()>& holds) {
    return cluster_.world().run_until([&] { return topic() && holds(); }, time);
  }
  bool cleaned_up_to(std::uint64_t end) {
    return within(30s, [&] { return topic()->cleaning->clean_end == Offset(end); });
  }
  void cut_all_power() {
    for (const NodeId node : cluster_.ids()) cluster_.cut_power(node, io::CrashModel::kLoseUnsynced);
    for (const NodeId node : cluster_.ids()) cluster_.restart(node);
    cluster_.world().run_for(3s);
  }

  SimCluster cluster_{{.seed = 5}};
};

TEST_F(CompactedTopic, IsCleanedWithinHalfAMinuteAndStillKnowsARetryAfterARestart) {
  create();
  const std::string producer = " producer=" + call("PRODUCER p").substr(2);
  ASSERT_EQ(put("ab", producer + ":0"), "OK0");
  ASSERT_EQ(put("ab", producer + ":2"), "OK2");
  put("ba");
  ASSERT_TRUE(cleaned_up_to(6));
  cut_all_power();
  EXPECT_EQ(put("ab", producer + ":2"), "OK2");
  EXPECT_EQ(put("c", producer + ":4"), "OK6");
  EXPECT_EQ(values(NodeId(2)), "bac");
}

TEST_F(CompactedTopic, APowerCutAtEachStepLosesNothingAndLeavesNoFile) {
  create("segment_entries=4");
  const auto holders = [&] { return topic()->cleaning->staged() ? topic()->cleaning->staged()->replicas.size() : 0; };
  const auto is_writing = [&] {
    const metadata::PartitionPtr now = topic();
    return now->cleaning->pass && cluster_.node(now->cleaning->pass->cleaner)->replica(*now, now->cleaning->next_id);
  };
  const std::function<bool()> steps[] = {[&] { return topic()->cleaning->pass.has_value(); }, is_writing,
                                         [&] { return holders() == 1; }, [&] { return holders() > 1; },
                                         [&] { return topic()->cleaning->pass && topic()->segments.size() == 2; }};
  std::string expected;
  for (const auto& step : steps) {
    expected += static_cast<char>('a' + expected.size());
    ASSERT_THAT(put(fmt::format("z{0}{0}z", expected.back())), testing::StartsWith("OK"));
    ASSERT_TRUE(within(30s, step)) << expected;
    cut_all_power();
    ASSERT_TRUE(cleaned_up_to(4 * expected.size()));
    cluster_.world().run_for(2s);
    for (const NodeId node : cluster_.ids()) {
      EXPECT_EQ(values(node), expected + "z");
      const auto files = cluster_.node(node)->copies("t", topic()->id);
      for (const storage::SegmentKey& key : *files) EXPECT_TRUE(topic()->find(key.segment)) << key.segment.value();
    }
  }
}

TEST_F(CompactedTopic, AReplicaThatWasAwayWhileATombstoneWentNeverBringsTheKeyBack) {
  create("segment_entries=2 delete.retention.ms=3000");
  put("ab");
  ASSERT_TRUE(cleaned_up_to(2));
  const NodeId away(3);
  ASSERT_EQ(values(away), "ab");
  cluster_.network().isolate(away);
  cluster_.world().run_for(3s);
  put("Ac");
  ASSERT_TRUE(cleaned_up_to(4));
  EXPECT_EQ(values(NodeId(1)), "b-c");
  ASSERT_TRUE(within(10s, [&] { return topic()->cleaning->tombstones.empty(); }));
  EXPECT_THAT(ask(cluster_, away, "FETCH t 0"), testing::HasSubstr("without a Raft majority"));
  cluster_.network().heal_all();
  EXPECT_EQ(values(away), "bc");
  ASSERT_TRUE(within(30s, [&] { return topic()->segments.front().has_replica(away); }));
  EXPECT_EQ(values(away), "bc");
}

TEST_F(CompactedTopic, ADamagedReplicaOfACleanedSegmentIsFoundAndCopiedAgain) {
  create("segment_entries=4");
  put("abab");
  ASSERT_TRUE(cleaned_up_to(4));
  cluster_.world().run_for(2s);
  ASSERT_TRUE(cluster_.rot(NodeId(2), 70));
  EXPECT_TRUE(within(30s, [&] { return cluster_.node(NodeId(2))->repair_counters().healed == 1; }));
  EXPECT_EQ(values(NodeId(2)), "ab");
}

TEST_F(CompactedTopic, RecordsOfMergedSegmentsHaveTheEpochOfTheLastOne) {
  create("segment_entries=2");
  for (int i = 0; i < 3; ++i) put("ab");
  ASSERT_TRUE(cleaned_up_to(6));
  std::vector<std::pair<std::uint64_t, std::uint64_t>> found;
  const auto note = [&](const auto& result) {
    found.emplace_back(result.value().offset.value(), result->epoch.value());
  };
  cluster_.world().run_for(1s);
  SimNode& node = *cluster_.node(NodeId(1));
  node.flows().start(node.reader().find_start("t"), note);
  node.flows().start(node.reader().find_time("t", 1), note);
  cluster_.world().run_for(1s);
  EXPECT_THAT(found, testing::UnorderedElementsAre(testing::Pair(0, 2), testing::Pair(4, 2)));
}

TEST_F(CompactedTopic, WithDeleteInItsPolicyOldKeysGoWhileNewOnesKeepComing) {
  create("cleanup.policy=compact,delete retention.ms=20000 segment_entries=2");
  put("ab");
  for (int second = 0; second < 30; ++second) {
    if (second == 18) EXPECT_THAT(values(NodeId(1)), testing::StartsWith("ab"));
    put("zz");
    cluster_.world().run_for(1s);
  }
  EXPECT_GT(topic()->start(), Offset(1));
  EXPECT_GT(topic()->cleaning->clean_end, Offset(50));
}

}  // namespace
}  // namespace walrus::sim
