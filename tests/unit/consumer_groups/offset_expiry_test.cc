#include "consumer_groups/offset_expiry.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "io/sim/sim_loop.h"
#include "tests/fakes/fake_transport.h"
#include "tests/fakes/group_commands.h"

namespace walrus::consumer_groups {
namespace {

using namespace std::chrono_literals;

/// A consumer that chooses its partitions itself.
class SingleOffsets : public testing::Test {
 protected:
  SingleOffsets() {
    metadata::Command listener;
    listener.mutable_set_listener()->set_node_id(1);
    listener.mutable_set_listener()->set_disk_id(metadata::uuid_bytes(Uuid(1, 1)));
    listener.mutable_set_listener()->set_kafka_address("127.0.0.1:9092");
    EXPECT_TRUE(cluster_.apply(listener).status && cluster_.create_topic("logs", 2));
    commit("logs#1");
    world_.run_for(50s);
    commit("logs");
    world_.run_for(1s);
  }

  void commit(const std::string& partition) {
    ChangeWriter::Change change;
    change.add_positions()->set_log(cluster_.view()->find_partition(partition)->id.value());
    coordinator_.commit("job", {}, -1, std::move(change),
                        [](GroupError error) { EXPECT_EQ(error, GroupError::kNone); });
  }
  metadata::ConsumerGroupPtr group() { return metadata::find_consumer_group(*cluster_.view(), "job"); }
  bool has(const std::string& partition) {
    return group()->positions.find(cluster_.view()->find_partition(partition)->id) != nullptr;
  }
  static bool owns(std::string_view /*group*/) { return true; }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("node");
  testing_fakes::ClusterWithGroups cluster_;
  testing_fakes::FakeMetadataClient metadata_{cluster_, loop_};
  testing_fakes::FakeNetwork network_;
  testing_fakes::FakeTransport transport_{network_, NodeId(1), loop_};
  Coordinator coordinator_{loop_, metadata_, transport_, NodeId(1), owns};
  OffsetExpiry expiry_{loop_, metadata_, coordinator_, NodeId(1), owns};
};

TEST_F(SingleOffsets, ExpireOnlyWithARetention) {
  world_.run_for(20s);
  EXPECT_TRUE(has("logs#1"));
  expiry_.set_retention(60s);
  world_.run_for(10s);
  EXPECT_FALSE(has("logs#1"));
  EXPECT_TRUE(has("logs"));
}

TEST_F(SingleOffsets, DoNotAllExpireWhenTheClockJumps) {
  expiry_.set_retention(60s);
  loop_.set_wall_offset(1'000h);
  world_.run_for(10s);
  EXPECT_TRUE(has("logs") && has("logs#1"));
}

TEST_F(SingleOffsets, ADeletionUndoesNoCommit) {
  const auto forget = [this](const Membership&, ChangeWriter::Change& change) {
    commit("logs#1");  // not in the view yet
    change.add_positions()->set_log(cluster_.view()->find_partition("logs#1")->id.value());
    change.mutable_positions(0)->set_forget(true);
    change.set_revision(group()->revision + 1);
    return GroupError::kNone;
  };
  coordinator_.change("job", forget, [](GroupError) {});
  world_.run_for(1s);
  EXPECT_TRUE(has("logs#1"));
  expiry_.set_retention(2s);
  for (int i = 0; i < 4; ++i) commit("logs"), world_.run_for(900ms);
  ASSERT_FALSE(has("logs#1"));
  commit("logs#1");
  world_.run_for(100ms);
  EXPECT_TRUE(has("logs#1"));
}

}  // namespace
}  // namespace walrus::consumer_groups
