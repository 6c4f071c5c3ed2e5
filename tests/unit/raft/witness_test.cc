// The witness of a Raft member: its bytes, and what a start concludes from it.
#include "raft/witness.h"

#include <gtest/gtest.h>

#include "io/sim/sim_disk.h"
#include "raft/disk_state.h"

namespace walrus::raft {
namespace {

TEST(RaftWitness, HasItsGoldenBytesAndReadsBack) {
  const Witness witness{.id = RaftId(0x0102), .vote = {3, RaftId(4)}, .log = {5, 6}, .has_other_voters = true};
  std::string golden(48, '\0');
  golden[0] = 2, golden[1] = 1, golden[8] = 3, golden[16] = 4, golden[24] = 5, golden[32] = 6, golden[40] = 1;
  EXPECT_EQ(encode_witness(witness), golden);
  EXPECT_EQ(decode_witness(golden), witness);
  EXPECT_FALSE(decode_witness(golden.substr(1)));
}

class WitnessedLog : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(disk_.make_durable_directories("/node/raft"));
    ASSERT_TRUE(state_.load());
    ASSERT_TRUE(state_.save_vote({.term = 1, .voted_for = RaftId(7)}));
    const Members members{{RaftId(7), NodeId(1), "a:1"}};
    ASSERT_TRUE(state_.append(1, std::vector{Entry{1, EntryType::kChange, encode_members(members)}}));
    older_log_ = disk_.read_file(log_).value();
    ASSERT_TRUE(state_.append(2, std::vector{Entry{1, EntryType::kCommand, payload_of_command("x")}}));
    world_.run_for(std::chrono::seconds(2));
  }

  io::SimWorld world_{1};
  io::SimDisk disk_{world_};
  DiskState state_{world_.make_loop("node"), disk_, "/node/raft", 4'096, RaftId(7), {.witness = "/node/witness/raft"}};
  const std::string log_ = log_file_path("/node/raft", 1);
  std::string older_log_;
};

TEST_F(WitnessedLog, TheLossOfTheLastAppendIsNoTornTail) {
  ASSERT_TRUE(disk_.replace_file(log_, older_log_));
  EXPECT_EQ(state_.load().error().code, ErrorCode::kCorrupt);
  EXPECT_EQ(disk_.list("/node/raft").value().size(), 2U) << "nothing is changed";
}

TEST_F(WitnessedLog, AFileThatHasLostOnlyZerosIsWhole) {
  ASSERT_TRUE(disk_.replace_file(log_, disk_.read_file(log_).value().substr(0, 2'000)));
  ASSERT_TRUE(state_.load());
  EXPECT_EQ(state_.log().last_index(), 2U);
}

TEST_F(WitnessedLog, TheLaterOfTwoVotesCounts) {
  ASSERT_TRUE(save_vote(disk_, "/node/raft", {.term = 1, .voted_for = RaftId()}));
  ASSERT_TRUE(state_.load());
  EXPECT_EQ(load_vote(disk_, "/node/raft").value(), (Vote{1, RaftId(7)}));
  ASSERT_TRUE(save_vote(disk_, "/node/raft", {.term = 2, .voted_for = RaftId()}));
  ASSERT_TRUE(state_.load());
  EXPECT_EQ(state_.vote(), (Vote{2, RaftId()}));
  EXPECT_EQ(state_.mended_files(), 1U);
}

}  // namespace
}  // namespace walrus::raft
