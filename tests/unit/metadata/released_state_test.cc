// Data written by the last version that knew only metadata level 1. This version reads it, and produces the same bytes
// from the same commands.
#include <gtest/gtest.h>

#include "base/bytes.h"
#include "metadata/state/cluster_state.h"
#include "tests/golden/read_golden.h"

namespace walrus::metadata {
namespace {

TEST(ReleasedState, OfLevelOneIsWhatItsCommandsGiveByteForByte) {
  const std::string commands = read_golden("metadata/level_1_commands");
  ClusterState state;
  std::string_view left = commands;
  while (!left.empty()) {
    const auto length = load_little<std::uint16_t>(left.data());
    Command command;
    ASSERT_TRUE(command.ParseFromArray(left.data() + 2, length));
    ASSERT_TRUE(allowed_at(1, command)) << command.ShortDebugString();
    (void)state.apply(state.version() + 1, command);  // both versions refuse one of the commands
    left.remove_prefix(2U + length);
  }
  EXPECT_EQ(state.view()->level(), 1u);
  EXPECT_EQ(state.snapshot(), read_golden("metadata/level_1_state"));
}

TEST(ReleasedState, IsRestoredWholeAndWrittenAgainAsItWas) {
  const std::string released = read_golden("metadata/level_1_state");
  ClusterState state;
  ASSERT_TRUE(state.restore(released));
  EXPECT_EQ(state.snapshot(), released);
  const ViewPtr view = state.view();
  EXPECT_EQ(view->nodes().size(), 4u);
  const PartitionPtr logs = view->find_partition("logs");
  ASSERT_NE(logs, nullptr);
  EXPECT_EQ(logs->start(), Offset(1000));
  EXPECT_EQ(view->shared_cursor(*logs), Offset(3600));
  EXPECT_EQ(logs->topic->partitions, 1u);
  EXPECT_TRUE(logs->topic->rotates_leader);
  EXPECT_EQ(view->groups(*view->find_partition("jobs"))->size(), 3u);
  EXPECT_NE(view->find_producer("bob"), nullptr);
}

}  // namespace
}  // namespace walrus::metadata
