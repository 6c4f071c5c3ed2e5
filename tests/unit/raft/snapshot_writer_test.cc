// A snapshot that is too large for one write: its file, and what happens when something interrupts it.
#include "raft/snapshot_writer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>

#include "base/limits.h"
#include "io/sim/sim_disk.h"
#include "io/sim/sim_loop.h"
#include "tests/fakes/test_seed.h"
#include "tests/unit/raft/group.h"

namespace walrus::raft::test {
namespace {

class LargeSnapshot : public testing::Test {
 protected:
  LargeSnapshot() {
    EXPECT_TRUE(disk_.make_durable_directories("/raft"));
    EXPECT_TRUE(stored_.load());
    for (int i = 0; snapshot_.data.size() < 9 * limits::kMiB; ++i) snapshot_.data += std::to_string(i);
  }
  void start() {
    Snapshot head = snapshot_;
    head.data.clear();
    writer_.start({head, [this, at = std::size_t{0}](std::string& out) mutable {
                     out += snapshot_.data.substr(std::exchange(at, at + limits::kMiB), limits::kMiB);
                     return at >= snapshot_.data.size();
                   }});
  }
  Status write() {
    start();
    EXPECT_TRUE(world_.run_until([this] { return ended_; }, std::chrono::seconds(10)));
    WALRUS_TRY(writer_.commit());
    return stored_.finish_writes();
  }
  bool has_snapshot_file() {
    return std::ranges::any_of(*disk_.list("/raft"), [](const auto& name) { return name.starts_with("snapshot"); });
  }
  io::Flow<> read_back(std::optional<Result<StoredSnapshot>>& to) { to = co_await stored_.read_snapshot(); }
  Result<StoredSnapshot> read() {
    std::optional<Result<StoredSnapshot>> result;
    io::RunningFlow flow;
    flow.start(read_back(result));
    EXPECT_TRUE(world_.run_until([&] { return result.has_value(); }, std::chrono::seconds(10)));
    return *std::move(result);
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("node");
  io::SimDisk disk_{world_};
  DiskState stored_{loop_, disk_, "/raft", 4'096};
  bool ended_ = false;
  SnapshotWriter writer_{loop_, disk_, stored_, [this] { ended_ = true; }};
  Snapshot snapshot_{.index = 7,
                     .term = 2,
                     .members_index = 1,
                     .members = {{RaftId(1), NodeId(1), "node-1:6000", MemberRole::kVoter}}};
};

TEST_F(LargeSnapshot, HasTheBytesOfOneThatIsWrittenAtOnceAndSurvivesAPowerCut) {
  ASSERT_TRUE(write());
  EXPECT_EQ(stored_.snapshot_bytes(), snapshot_.data.size());
  disk_.crash(io::CrashModel::kLoseUnsynced);
  EXPECT_TRUE(*disk_.read_file("/raft/snapshot-0000000000000007") == encode_snapshot(snapshot_));
}

TEST_F(LargeSnapshot, IsReadInStepsAndCheckedAsAWhole) {
  ASSERT_TRUE(write());
  const auto whole = read();
  ASSERT_TRUE(whole);
  EXPECT_TRUE(whole->data.view() == snapshot_.data);
  EXPECT_EQ(whole->head.members, snapshot_.members);
  disk_.flip_bits("/raft/snapshot-0000000000000007", 5 * limits::kMiB);
  EXPECT_EQ(read().error().code, ErrorCode::kCorrupt);
}

TEST_F(LargeSnapshot, LeavesNothingWhenItIsCancelled) {
  start();
  ASSERT_TRUE(world_.run_until([this] { return has_snapshot_file(); }, std::chrono::seconds(10)));
  writer_.cancel();
  world_.run_for(std::chrono::seconds(1));
  EXPECT_FALSE(ended_ || has_snapshot_file());
}

TEST_F(LargeSnapshot, DoesNotTakeTheLastSpace) {
  disk_.set_capacity(limits::kLastReserveBytes + 6 * limits::kMiB);
  EXPECT_EQ(write().error().code, ErrorCode::kDiskFull);
  EXPECT_FALSE(has_snapshot_file());
  EXPECT_EQ(stored_.snapshot().index, 0U);
}

TEST(LargeSnapshots, ReachAMemberThatLagsAndOutliveACrashInTheMiddle) {
  const std::uint64_t seed = test_seed();
  SCOPED_TRACE("seed " + std::to_string(seed));
  RaftGroup group(seed, {.snapshot_threshold = 4, .snapshot_trailing = 2});
  group.max_snapshot_steps = 5;
  group.snapshot_padding = 9 * limits::kMiB;
  group.start_voters(3);
  const std::uint64_t away = group.await_leader()->id == NodeId(1) ? 2 : 1;
  for (int i = 0; i < 5; ++i) group.propose_and_wait();
  group.node(away).crash(io::CrashModel::kLoseUnsynced);
  while (group.await_leader()->member->snapshot_index() < 20) group.propose_and_wait();
  ASSERT_TRUE(group.node(away).start());
  ASSERT_TRUE(group.run_until([&] { return group.converged(); }));
  EXPECT_GT(group.node(away).machine.restored, 0U);
  group.expect_acknowledged_exactly_once(group.members_up());
}

TEST(Consensus, KeepsFewEntriesInMemoryWhenTheirBytesAreLimited) {
  RaftGroup group(test_seed(),
                  {.snapshot_threshold = 1'000, .snapshot_trailing = 1'000, .snapshot_trailing_bytes = 100});
  group.start_voters(3);
  GroupNode* leader = group.await_leader();
  for (int i = 0; i < 300; ++i) group.propose_and_wait();
  EXPECT_LT(leader->member->metrics().log_length, 150u);
}

}  // namespace
}  // namespace walrus::raft::test
