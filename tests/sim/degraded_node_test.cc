// L3: while a majority of the nodes is usable, every topic is writable again within 2 s. One node is up but unusable;
// each seed picks another node for that, including the Raft leader.
#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "metadata/state/nodes/health.h"
#include "tests/sim/health_checks.h"
#include "tests/sim/text_client.h"
#include "tests/sim/workloads/pipelined_producer.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;
using metadata::Degradation;

class DegradedNode : public testing::TestWithParam<std::uint64_t> {
 protected:
  struct Writer {
    NodeId node;
    std::string topic;
    io::TimePoint acknowledged_at;
    std::shared_ptr<Sink> reply;
    std::string value;
    std::set<std::string> acknowledged;
  };

  void SetUp() override {
    ASSERT_TRUE(cluster_.form());
    cluster_.network().set_delays(100us, 300us);
    for (const std::string& topic : topics_) ASSERT_EQ(ask(cluster_, NodeId(1), "REGISTER " + topic), "OK");
    for (const std::string& topic : topics_) {
      for (const NodeId node : cluster_.ids()) {
        if (node != victim_)
          writers_.push_back({.node = node, .topic = topic, .acknowledged_at = cluster_.world().now()});
      }
    }
    write_for(1500ms);
    ASSERT_TRUE(leads(victim_));
  }

  void write_for(io::Duration duration) {
    for (io::Duration passed{}; passed < duration; passed += 20ms) {
      for (Writer& writer : writers_) {
        longest_pause_ = std::max(longest_pause_, cluster_.world().now() - writer.acknowledged_at);
        if (writer.reply && !writer.reply->text) continue;
        if (writer.reply && writer.reply->text == "OK") {
          writer.acknowledged.insert(writer.value);
          writer.acknowledged_at = cluster_.world().now();
        }
        writer.value = std::to_string(++sent_);
        writer.reply = submit(cluster_, writer.node, "PUT " + writer.topic + " " + writer.value);
      }
      cluster_.world().run_for(20ms);
    }
  }

  bool leads(NodeId node) const {
    return std::ranges::any_of(topics_, [&](const std::string& topic) { return leader_of(cluster_, topic) == node; });
  }
  Degradation trouble_of(NodeId node) const { return cluster_.newest_view()->find_node(node)->degradation; }

  /// No writer has waited too long, the node takes part again, and every acknowledged record is there once.
  void TearDown() override {
    write_for(1s);
    EXPECT_LE(longest_pause_ / 1ms, 2'000) << "L3";
    const auto whole = [&] {
      return leads(victim_) && metadata::judge_topics(*cluster_.newest_view()).under_replicated == 0;
    };
    for (int second = 0; second < 40 && !whole(); ++second) cluster_.world().run_for(1s);
    EXPECT_TRUE(whole()) << cluster_.open_segments();
    for (const Writer& writer : writers_) {
      std::multiset<std::string> found;
      for (bool more = true; more;) {
        const auto values = values_of(ask(cluster_, victim_, fmt::format("FETCH {} {}", writer.topic, found.size())));
        found.insert(values.begin(), values.end());
        more = !values.empty();
      }
      for (const std::string& value : writer.acknowledged)
        ASSERT_EQ(found.count(value), 1u) << writer.topic << " " << value;
    }
  }

  SimCluster cluster_{{.seed = GetParam(), .shards = 1, .segment_entries = 1'000'000}};
  const NodeId victim_{GetParam() % 3 + 1};
  const NodeId neighbour_{(GetParam() + 1) % 3 + 1};
  const std::vector<std::string> topics_{"a", "b", "c"};
  std::vector<Writer> writers_;
  std::uint64_t sent_ = 0;
  io::Duration longest_pause_{};
};

TEST_P(DegradedNode, WithAFullDisk) {
  cluster_.disk(victim_).set_capacity(1);
  write_for(2s);
  EXPECT_FALSE(leads(victim_));
  EXPECT_FALSE(cluster_.newest_view()->find_node(victim_)->serves());
  cluster_.disk(victim_).set_capacity(UINT64_MAX);
}

TEST_P(DegradedNode, WithASlowDisk) {
  cluster_.disk(victim_).set_latency(25ms, 30ms);
  write_for(2s);
  EXPECT_FALSE(leads(victim_));
  EXPECT_EQ(trouble_of(victim_), Degradation::kDiskSlow);
  cluster_.disk(victim_).set_latency(50us, 500us);
}

// The writes that were admitted at the old rate are in the disk's queue, so this takes longer than L3 allows.
TEST_P(DegradedNode, WithASlowDiskUnderOverload) {
  ASSERT_EQ(ask(cluster_, NodeId(1), "REGISTER bulk partitions=3"), "OK");
  for (const NodeId node : cluster_.ids()) cluster_.disk(node).set_bandwidth(16'000'000);
  std::list<PipelinedProducer> producers;
  for (std::uint32_t number = 0; number < 30; ++number) {
    const PipelinedProducer::Options options{
        .id = std::to_string(number), .topic = "bulk", .partition = number % 3, .record_bytes = 64'000, .in_flight = 5};
    producers.emplace_back(cluster_, options, [](const PipelinedProducer::Acknowledged&) {});
  }
  write_for(3s);
  EXPECT_EQ(trouble_of(victim_), Degradation::kNone);
  cluster_.disk(victim_).set_bandwidth(1'500'000);
  write_for(8s);  // a Raft leader hands that role over first
  EXPECT_FALSE(leads(victim_));
  EXPECT_EQ(trouble_of(victim_), Degradation::kDiskSlow);
  EXPECT_EQ(trouble_of(neighbour_), Degradation::kNone);
  EXPECT_LE(std::exchange(longest_pause_, {}) / 1ms, 5'000);
  for (const NodeId node : cluster_.ids()) cluster_.disk(node).set_bandwidth(0);
}

TEST_P(DegradedNode, WithASlowProcessor) {
  for (int period = 0; period < 19; ++period) {
    cluster_.pause(victim_);
    write_for(100ms);
    cluster_.resume(victim_);
    cluster_.world().run_for(3ms);
  }
  EXPECT_FALSE(leads(victim_));
  EXPECT_EQ(trouble_of(victim_), Degradation::kStarved);
}

TEST_P(DegradedNode, WithASlowLink) {
  ASSERT_EQ(ask(cluster_, NodeId(1), "REGISTER bulk partitions=3"), "OK");
  cluster_.network().set_bandwidth(2'000'000);
  std::list<PipelinedProducer> producers;
  for (const std::uint32_t partition : {0, 1, 2}) {
    const PipelinedProducer::Options options{.id = std::to_string(partition),
                                             .topic = "bulk",
                                             .partition = partition,
                                             .record_bytes = 16'000,
                                             .in_flight = 5};
    producers.emplace_back(cluster_, options, [](const PipelinedProducer::Acknowledged&) {});
  }
  write_for(3s);
  EXPECT_EQ(trouble_of(victim_), Degradation::kNone);
  cluster_.network().set_bandwidth(victim_, 200'000);
  write_for(4s);
  EXPECT_FALSE(leads(victim_));
  EXPECT_EQ(trouble_of(victim_), Degradation::kLinkSlow);
  EXPECT_EQ(trouble_of(neighbour_), Degradation::kNone);
  for (const NodeId node : cluster_.ids()) cluster_.network().set_bandwidth(node, 0);
}

TEST_P(DegradedNode, ThatHearsNoOther) {
  for (const NodeId other : cluster_.ids()) cluster_.network().cut(other, victim_);
  write_for(3s);
  EXPECT_FALSE(leads(victim_));
  cluster_.network().heal_all();
}

TEST_P(DegradedNode, ThatNoOtherHears) {
  for (const NodeId other : cluster_.ids()) cluster_.network().cut(victim_, other);
  write_for(3s);
  EXPECT_FALSE(leads(victim_));
  cluster_.network().heal_all();
}

TEST_P(DegradedNode, WithOneBrokenLink) {
  // The node that does not hear the Raft leader is the unusable one.
  const bool neighbour_is_out = cluster_.raft_leader() == victim_;
  std::erase_if(writers_, [&](const Writer& writer) { return neighbour_is_out && writer.node == neighbour_; });
  cluster_.network().cut(victim_, neighbour_);
  write_for(6s);
  EXPECT_FALSE(leads(neighbour_is_out ? neighbour_ : victim_));
  cluster_.network().heal_all();
}

// The neighbour lags, so the last records of the victim's topic are on the third node alone.
TEST_P(DegradedNode, WithAnOlderDirectory) {
  auto image = cluster_.disk(victim_).image_after_power_cut(cluster_.world(), io::CrashModel::kLoseUnsynced, 1);
  ASSERT_EQ(ask(cluster_, neighbour_, "COMMIT a group 1"), "OK1");  // its Raft log is old, too
  write_for(300ms);
  cluster_.network().cut(victim_, neighbour_);
  write_for(200ms);
  cluster_.network().break_connections(victim_, neighbour_);
  cluster_.put_back(victim_, std::move(image));
  cluster_.network().heal_all();
  cluster_.network().set_delays(NodeId(6 - victim_.value() - neighbour_.value()), victim_, 10ms, 10ms);
  cluster_.restart(victim_);
  write_for(3s);
}

TEST(FrozenNode, DoesNotCountItsFreezeAsTheHangOfAWrite) {
  SimCluster cluster({.seed = 1, .shards = 1});
  ASSERT_TRUE(cluster.form());
  ASSERT_EQ(ask(cluster, NodeId(1), "REGISTER a"), "OK");
  ASSERT_EQ(ask(cluster, NodeId(1), "PUT a first"), "OK");
  const NodeId victim(2);
  cluster.disk(victim).set_latency(30s, 30s);
  const auto reply = submit(cluster, NodeId(1), "PUT a second");
  cluster.world().run_for(100ms);
  cluster.pause(victim);
  cluster.world().run_for(10s);
  cluster.resume(victim);
  EXPECT_EQ(health_of(cluster).problems.count(ProblemKind::kDiskFailing), 0U);
  cluster.world().run_for(kProblemAfter);
  EXPECT_EQ(health_of(cluster).problems.count(ProblemKind::kDiskFailing), 1U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, DegradedNode, testing::Range<std::uint64_t>(1, 7));

}  // namespace
}  // namespace walrus::sim
