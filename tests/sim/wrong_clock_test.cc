// A cluster of which one node's system clock is wrong. Retention deletes nothing too early, and all in time, and a
// mirror does not wait for the other clocks.
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "kafka_protocol/offsets.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "protocol/text.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/text_client.h"
#include "tests/sim/transactions/kafka_client.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

constexpr io::Duration kMonth = 30 * 24h;
constexpr auto kRetention = 60s;

struct WrongClock {
  const char* name;
  io::Duration ahead;
  bool of_the_raft_leader;
  bool from_the_start;
};

class WrongClockTest : public testing::TestWithParam<WrongClock> {
 protected:
  std::string ask(NodeId node, const std::string& text) {
    struct Sink : text::ReplySink {
      void on_reply(std::uint64_t, const text::Reply& answer) override {
        text = (answer.kind == text::Reply::Kind::kError ? "ERR " : "OK ") + std::string(answer.payload);
      }
      void flush() override {}
      std::optional<std::string> text;
    };
    const auto request = protocol::parse_request(text);
    if (!request) return "ERR " + request.error().message();
    const auto sink = std::make_shared<Sink>();
    cluster_.node(node)->requests().submit(*request, sink, 0);
    cluster_.node(node)->requests().flush();
    cluster_.world().run_until([&] { return sink->text.has_value(); }, 30s);
    return sink->text.value_or("ERR nothing");
  }
  void put(NodeId node, int records) {
    for (int i = 0; i < records; ++i) ASSERT_TRUE(ask(node, "PUT logs x").starts_with("OK"));
  }
  std::uint64_t start() const { return cluster_.newest_view()->find_partition("logs")->start().value(); }
  /// The nodes with correct clocks take no part in Raft for a moment, so that `node` has to lead.
  void make_leader(NodeId node) {
    for (int attempt = 0; attempt < 20 && cluster_.raft_leader() != node; ++attempt) {
      const auto leader = cluster_.raft_leader();
      if (leader) cluster_.pause(*leader);
      cluster_.world().run_for(3s);
      if (leader) cluster_.resume(*leader);
      cluster_.world().run_for(500ms);
    }
    ASSERT_EQ(cluster_.raft_leader(), node);
  }

  SimCluster cluster_{{.seed = 3, .segment_entries = 10}};
};

TEST_P(WrongClockTest, KeepsWhatATopicPromisesAndNotMuchMore) {
  ASSERT_TRUE(cluster_.form());
  const NodeId leader = *cluster_.raft_leader();
  const NodeId wrong = GetParam().of_the_raft_leader ? leader : NodeId(1 + leader.value() % 3);
  const NodeId right(1 + wrong.value() % 3);
  ASSERT_TRUE(ask(right, "REGISTER logs retention_ms=60000").starts_with("OK"));
  if (!GetParam().from_the_start) put(right, 25);
  cluster_.set_clock_ahead(wrong, GetParam().ahead);
  if (GetParam().from_the_start) {
    cluster_.kill_process(wrong);
    cluster_.restart(wrong);
    ASSERT_TRUE(cluster_.world().run_until([&] { return cluster_.node(wrong)->ready(); }, 10s));
  }
  put(wrong, 25);
  put(right, 25);
  make_leader(wrong);
  const io::TimePoint written = cluster_.world().now();
  cluster_.world().run_for(5s);
  EXPECT_EQ(start(), 0u);

  // The node restarts, with all the times that its wrong clock has written.
  cluster_.kill_process(wrong);
  cluster_.restart(wrong);
  ASSERT_TRUE(cluster_.world().run_until([&] { return cluster_.node(wrong)->ready(); }, 10s));
  make_leader(wrong);
  EXPECT_EQ(start(), 0u);
  const std::uint64_t end = GetParam().from_the_start ? 50 : 75;
  EXPECT_TRUE(cluster_.world().run_until([&] { return start() == end; }, 4 * kRetention)) << start();
  EXPECT_GT(cluster_.world().now() - written, kRetention - 10s);
}

INSTANTIATE_TEST_SUITE_P(Clocks, WrongClockTest,
                         testing::Values(WrongClock{"AheadAtTheLeader", kMonth, true, false},
                                         WrongClock{"AheadAtAWriter", kMonth, false, false},
                                         WrongClock{"AheadFromTheStart", kMonth, true, true},
                                         WrongClock{"ALittleAhead", kRetention / 2, true, false},
                                         WrongClock{"BehindAtTheLeader", -kMonth, true, false},
                                         WrongClock{"BehindAtAWriter", -kMonth, false, true}),
                         [](const auto& info) { return std::string(info.param.name); });

io::Flow<> commit_first_record(KafkaClient& client) {
  kafka::OffsetCommitRequest message{.group = "g", .topics = {{.name = "t"}}};
  message.topics[0].partitions.push_back({.index = 0, .offset = 1});
  KafkaRequest call = kafka_request<kafka::OffsetCommitResponse>(
      8, 2, message, [](const auto& response) { return response.topics[0].partitions[0].error; });
  call.group = "g";
  EXPECT_EQ(co_await client.call(std::move(call)), KafkaError::kNone);
}

TEST(WrongClockOfAMirror, DoesNotHoldBackTheOffsetsOfGroups) {
  SimCluster source({.seed = 3});
  ASSERT_TRUE(source.form());
  SimCluster standby({.seed = 4, .source = &source});
  ASSERT_TRUE(standby.form());
  const NodeId coordinator(1);
  standby.set_clock_ahead(coordinator, kMonth);
  ASSERT_EQ(ask(source, NodeId(1), "REGISTER t partitions=6"), "OK");
  ASSERT_TRUE(ask(source, NodeId(1), "PUT t x").starts_with("OK"));
  KafkaClient client(source);
  io::RunningFlow committing;
  committing.start(commit_first_record(client));
  ASSERT_TRUE(source.world().run_until([&] { return !committing.in_flight(); }, 30s));

  ASSERT_TRUE(
      ask(standby, coordinator, "MIRROR ADD m topics=t source=" + kafka_address_of(NodeId(1))).starts_with("OK"));
  EXPECT_TRUE(source.world().run_until(
      [&] { return metadata::find_consumer_group(*standby.newest_view(), "g") != nullptr; }, 60s));
  EXPECT_NE(leader_of(standby, "t#1"), leader_of(standby, "t#2")) << "so a leader's clock is behind the coordinator's";
}

}  // namespace
}  // namespace walrus::sim
