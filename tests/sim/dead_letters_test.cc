// Records that the text protocol cannot express, in a node's work queue, with the real storage and metadata.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/text.h"
#include "storage/record_batch.h"
#include "tests/sim/sim_cluster.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

class DeadLetters : public testing::Test {
 protected:
  struct Sink : text::ReplySink {
    void on_reply(std::uint64_t, const text::Reply& answer) override {
      text = answer.kind == text::Reply::Kind::kError ? "ERR " + std::string(answer.payload) : "OK";
    }
    void flush() override {}
    std::optional<std::string> text;
  };

  DeadLetters() : cluster_({.seed = 7, .replication_factor = 1}) {}

  std::string ask(const std::string& text) {
    const auto request = protocol::parse_request(text);
    EXPECT_TRUE(request) << text;
    const auto sink = std::make_shared<Sink>();
    SimNode& node = *cluster_.node(NodeId(1));
    node.requests().submit(*request, sink, 0);
    node.requests().flush();
    cluster_.world().run_until([&] { return sink->text.has_value(); }, 30s);
    return sink->text.value_or("nothing");
  }
  bool dead_letter_is_there() {
    const metadata::PartitionPtr dead = cluster_.newest_view()->find_partition("dead");
    SimNode* leader = dead ? cluster_.node(dead->last().leader) : nullptr;
    const storage::Segment* copy = leader != nullptr ? leader->replica(*dead, SegmentId(0)) : nullptr;
    return copy != nullptr && copy->durable_end() == Offset(1);
  }

  SimCluster cluster_;
};

TEST_F(DeadLetters, KeepAHeaderWithALongName) {
  ASSERT_TRUE(cluster_.form());
  ASSERT_EQ(ask("REGISTER jobs"), "OK");
  const std::string long_name(70'000, 'n');
  const std::vector<storage::RecordHeader> headers{{.key = long_name, .value = "v"}};
  storage::BatchBuilder builder;
  builder.add("key", "value", headers, 1);
  std::optional<Result<Offset>> written;
  broker::Broker& broker = cluster_.node(NodeId(1))->broker_of("jobs");
  broker.write("jobs", {.bytes = builder.finish(Offset(0)),
                        .conditions = {.records = 1},
                        .done = [&](Result<Offset> first) { written = std::move(first); }});
  broker.flush();
  ASSERT_TRUE(cluster_.world().run_until([&] { return written.has_value(); }, 30s));
  ASSERT_TRUE(*written);

  ASSERT_EQ(ask("QUEUE jobs workers tries=1 dead=dead"), "OK");
  ask("LEASE jobs workers visible=1000");  // text has no form for the record, but this counts as a delivery attempt
  ask("NACK jobs workers 0");
  EXPECT_TRUE(cluster_.world().run_until([&] { return dead_letter_is_there(); }, 30s));

  const NodeId leader = cluster_.newest_view()->find_partition("jobs")->last().leader;
  cluster_.kill_process(leader);
  cluster_.restart(leader);
  EXPECT_TRUE(cluster_.world().run_until([&] { return cluster_.node(leader)->ready(); }, 30s));
  EXPECT_TRUE(cluster_.world().run_until([&] { return dead_letter_is_there(); }, 30s));
}

}  // namespace
}  // namespace walrus::sim
