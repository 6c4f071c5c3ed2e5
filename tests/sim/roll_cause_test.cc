// R1: a healthy cluster seals a segment when it is full, however its leaders happen to be spread. Leaders are moved for
// the sake of balance only after a node has come back.
#include <gtest/gtest.h>

#include <map>

#include "base/limits.h"
#include "tests/sim/invariants.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kSegmentRecords = 50;

/// Each producer writes one record at a time. Topics beyond the producers are idle.
class RollCause : public testing::TestWithParam<std::uint64_t> {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.form());
    invariants_.watch(workload_);
    ASSERT_TRUE(workload_.prepare());
    workload_.set_pause(40ms);
    workload_.start(invariants_.events());
  }
  void run_in_health(io::Duration time) {
    const std::uint64_t before = workload_.acknowledged();
    invariants_.expect_health(kSegmentRecords - producers_ + 1);
    cluster_.world().run_for(time);
    invariants_.expect_health(std::nullopt);
    EXPECT_EQ(invariants_.violation(), "");
    EXPECT_GT(workload_.acknowledged() - before, 4 * kSegmentRecords) << "segments were filled";
  }
  std::size_t led_by(NodeId node) const {
    const metadata::ViewPtr view = cluster_.newest_view();
    return static_cast<std::size_t>(std::ranges::count_if(workload_.topics(), [&](const std::string& name) {
      return view->find_partition(name)->last().leader == node;
    }));
  }

  const std::size_t nodes_ = 3 + GetParam() % 2;
  const std::size_t producers_ = 1 + GetParam() % 3;
  const std::size_t topics_ = 2 + GetParam() * GetParam() % 17;
  SimCluster cluster_{{.seed = GetParam(), .nodes = nodes_, .segment_entries = kSegmentRecords}};
  TopicClients workload_{
      cluster_, {.producers = producers_, .idempotent = 0, .kafka = 0, .waiting = 0, .readers = 0, .topics = topics_}};
  Invariants invariants_{cluster_};
};

TEST_P(RollCause, IsAFullSegmentOrANodeThatHasComeBack) {
  run_in_health(20s);

  const NodeId away(2);
  cluster_.kill_process(away);
  ASSERT_TRUE(cluster_.world().run_until([&] { return led_by(away) == 0; }, 20s));
  cluster_.restart(away);
  cluster_.world().run_for(limits::kRegrowDelay + 10s);
  if (topics_ >= 3 * nodes_) EXPECT_GE(led_by(away), topics_ / nodes_ / 2) << "of " << topics_;

  run_in_health(20s);
}

INSTANTIATE_TEST_SUITE_P(Seeds, RollCause, testing::Range<std::uint64_t>(0, 6));

}  // namespace
}  // namespace walrus::sim
