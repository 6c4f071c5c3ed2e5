// The scan of the partitions' health: its result, and that the loop runs meanwhile.
#include "stats/health_scan.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "io/sim/sim_loop.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::stats {
namespace {

using namespace std::chrono_literals;

class HealthScanTest : public testing::Test {
 protected:
  HealthScanTest() { cluster_.add_node(NodeId(1)); }

  void add_topics(int count) {
    for (int i = 0; i < count; ++i) {
      metadata::Command create;
      create.mutable_create_topic()->set_name(std::to_string(cluster_.view()->partition_count()));
      ASSERT_TRUE(cluster_.apply(create).status);
    }
  }
  /// The only node is unreachable, so every partition counts.
  void ask() {
    scan_.get(cluster_.view(), {NodeId(1)}, [this](auto health) { unavailable_.push_back(health.unavailable); });
  }

  io::SimWorld world_{1};
  testing_fakes::FakeMetadata cluster_;
  HealthScan scan_{world_.environment()};
  std::vector<std::uint64_t> unavailable_;
};

TEST_F(HealthScanTest, ASmallClusterIsCountedAtOnce) {
  add_topics(3);
  ask();
  EXPECT_EQ(unavailable_, std::vector<std::uint64_t>{3});
}

TEST_F(HealthScanTest, ALargeOneTakesSeveralTurnsAndNobodySeesAPartialCount) {
  add_topics(2'500);
  ask();
  ask();
  EXPECT_TRUE(unavailable_.empty());
  add_topics(1);
  world_.run_for(10ms);
  ask();  // too soon for another scan
  world_.run_for(1s);
  ask();
  world_.run_for(10ms);
  EXPECT_EQ(unavailable_, (std::vector<std::uint64_t>{2'500, 2'500, 2'500, 2'501}));
}

}  // namespace
}  // namespace walrus::stats
