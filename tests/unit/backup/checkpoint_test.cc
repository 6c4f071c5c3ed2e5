// The life of a checkpoint: how far it reaches, and what a restore makes of it.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>

#include "backup/format/restored_state.h"
#include "metadata/state/feature_level.h"
#include "tests/unit/backup/backed_up_cluster.h"

namespace walrus::backup {
namespace {

class CheckpointPlan : public BackedUpCluster {
 protected:
  /// The checkpoint's range as "start..end", and whether it waits for the rest, gives up or is torn.
  std::string reach() {
    const CheckpointProgress progress = update();
    const metadata::StoredCheckpoint::Range& range = checkpoint_.ranges(0);
    EXPECT_EQ(range.behind(), progress.behind == 1);
    const char* const rest = progress.hopeful > 0 ? " waits" : " gives up";
    return fmt::format("{}..{}{}{}", range.start(), range.end(), range.behind() ? rest : "",
                       progress.torn.empty() ? "" : " torn");
  }
  void begin_transaction() {
    apply([](metadata::Command& command) {
      auto& change = *command.mutable_change_transactions()->add_changes();
      change.mutable_producer()->set_transactional_id("x");
      change.mutable_init();
    });
    apply([&](metadata::Command& command) {
      auto& change = *command.mutable_change_transactions()->add_changes();
      *change.mutable_producer() =
          metadata::producer_message("x", cluster_.view()->transactions().ids.find("x")->producer);
      change.mutable_add()->add_partitions(id_);
    });
  }
};

TEST_F(CheckpointPlan, EndsAtTheFirstGapUntilTheBucketHasAllUpToTheCut) {
  roll(10);
  begin_checkpoint();
  report_cut(15);
  EXPECT_EQ(reach(), "0..0 waits");
  upload(1, 12);
  EXPECT_EQ(reach(), "0..0 waits");
  upload(0, 10);
  EXPECT_EQ(reach(), "0..12 waits");
  upload(1, 20);
  EXPECT_EQ(reach(), "0..15");
}

TEST_F(CheckpointPlan, CanBeRestoredAfterARecallHasCorrectedTheHashOfAnEvictedSegment) {
  roll(10);
  upload(0, 10);
  apply([](metadata::Command& command) {
    command.mutable_change_backup()->mutable_begin_claim()->set_timeline(kTimeline);
    command.mutable_change_backup()->mutable_begin_claim()->set_token(1);
  });
  apply([](metadata::Command& command) { command.mutable_change_backup()->set_confirm_claim(1); });
  apply([&](metadata::Command& command) {
    command.mutable_change_backup()->mutable_evict()->set_partition(id_);
    command.mutable_change_backup()->mutable_evict()->add_segments(0);
  });
  ASSERT_TRUE(partition()->segments.front().evicted);
  begin_checkpoint();
  report_cut(10);
  apply([&](metadata::Command& command) {
    command.mutable_change_backup()->mutable_recall()->set_partition(id_);
    command.mutable_change_backup()->mutable_recall()->set_hash(7);
  });
  EXPECT_EQ(reach(), "0..10");
  const auto restored = restored_state(checkpoint_, 0);
  EXPECT_TRUE(restored) << restored.error().message();
}

TEST_F(CheckpointPlan, WithoutACutTheEndOfTheSealedSegmentIsAsGood) {
  begin_checkpoint();
  upload(0, 5);
  EXPECT_EQ(reach(), "0..5 gives up");
  roll(8);
  EXPECT_EQ(reach(), "0..5 waits");
  upload(0, 8);
  EXPECT_EQ(reach(), "0..8");
}

TEST_F(CheckpointPlan, WithTransactionsNoOtherEndReplacesTheCut) {
  begin_transaction();
  begin_checkpoint();
  roll(8);
  upload(0, 8);
  EXPECT_EQ(reach(), "0..8 gives up torn");
}

TEST_F(CheckpointPlan, ACutBeyondTheSealedEndIsLowered) {
  begin_checkpoint();
  report_cut(9);
  roll(8);
  upload(0, 8);
  EXPECT_EQ(reach(), "0..8");
}

TEST_F(CheckpointPlan, WaitsForNothingThatWasTrimmedOrDeletedMeanwhile) {
  roll(10);
  begin_checkpoint();
  report_cut(15);
  trim(10);
  EXPECT_EQ(reach(), "10..10 waits");
  delete_topic();
  EXPECT_EQ(update().behind, 0U);
  EXPECT_TRUE(checkpoint_.ranges(0).deleted());
  EXPECT_EQ(restored_state(checkpoint_, 0).value().topics_size(), 0);
}

/// Segments of 0 to 10 and of 10 to 20 are in the bucket; the second one was open, and is cut at 15.
class RestoredState : public CheckpointPlan {
 protected:
  RestoredState() {
    roll(10);
    begin_transaction();
    begin_checkpoint();
    report_cut(15);
    upload(0, 10);
    upload(1, 20);
    update();
  }
  metadata::Snapshot restored() { return restored_state(checkpoint_, 0).value(); }
};

TEST_F(RestoredState, HasTheRangeInTheBucketAloneAndAnOpenSegmentAfterIt) {
  struct Case {
    std::uint64_t start;
    std::uint64_t end;
    const char* segments;
  };
  for (const Case& each : {Case{0, 15, "0-10 10-15 15-15 "}, Case{0, 10, "0-10 10-10 "}, Case{0, 4, "0-4 4-4 "},
                           Case{10, 15, "10-15 15-15 "}, Case{3, 20, "0-10 10-20 20-20 "}, Case{15, 15, "15-15 "}}) {
    checkpoint_.mutable_ranges(0)->set_start(each.start);
    checkpoint_.mutable_ranges(0)->set_end(each.end);
    const metadata::Snapshot state = restored();
    EXPECT_EQ(state.nodes_size(), 0);
    EXPECT_EQ(state.topics(0).first_kept(), each.start);
    std::string segments;
    for (const auto& segment : state.topics(0).segments()) {
      segments += fmt::format("{}-{} ", segment.base(), segment.end());
      EXPECT_EQ(segment.replicas_size(), 0);
      EXPECT_EQ(segment.upload().end(), segment.base() == segment.end() ? 0 : segment.end());
    }
    EXPECT_EQ(segments, each.segments);
  }
}

TEST_F(RestoredState, AbortsOpenTransactions) {
  const auto outcome_in = [](const metadata::Snapshot& state) {
    return state.transactional_ids(0).unfinished(0).outcome();
  };
  EXPECT_EQ(outcome_in(checkpoint_.state()), std::to_underlying(metadata::Outcome::kNone));
  EXPECT_EQ(outcome_in(restored()), std::to_underlying(metadata::Outcome::kAbort));
}

TEST_F(RestoredState, MovesAGroupIntoTheRange) {
  checkpoint_.mutable_ranges(0)->set_start(3);
  auto& group = checkpoint_.mutable_state()->mutable_topics(0)->mutable_groups()->at(0);  // the shared cursor
  for (const auto& [stored, expected] : {std::pair{1U, 3U}, {12U, 12U}, {18U, 15U}}) {
    group.set_offset(stored);
    EXPECT_EQ(restored().topics(0).groups(0).offset(), expected);
  }
}

TEST_F(RestoredState, RefusesACheckpointThatContradictsItself) {
  using Checkpoint = metadata::StoredCheckpoint;
  for (const auto damage : std::initializer_list<void (*)(Checkpoint&)>{
           [](Checkpoint& it) { it.clear_ranges(); }, [](Checkpoint& it) { it.mutable_ranges(0)->set_start(16); },
           [](Checkpoint& it) { it.mutable_ranges(0)->set_end(21); },
           [](Checkpoint& it) { it.mutable_state()->mutable_topics(0)->mutable_segments(0)->clear_upload(); }}) {
    Checkpoint damaged = checkpoint_;
    damage(damaged);
    const auto state = restored_state(damaged, 0);
    ASSERT_FALSE(state);
    EXPECT_EQ(state.error().code, ErrorCode::kCorrupt);
  }
}

TEST_F(RestoredState, IsNotMadeOfDamagedBytesOrThoseOfANewerVersion) {
  const std::string bytes = encode_checkpoint(checkpoint_);
  EXPECT_EQ(encode_checkpoint(decode_checkpoint(bytes).value()), bytes);
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    std::string flipped = bytes;
    flipped[at] ^= 1;
    ASSERT_FALSE(decode_checkpoint(flipped) || decode_checkpoint(bytes.substr(0, at))) << at;
  }
  checkpoint_.mutable_state()->set_level(metadata::kKnownLevel + 1);
  EXPECT_EQ(decode_checkpoint(encode_checkpoint(checkpoint_)).error().code, ErrorCode::kUnsupported);
}

/// A complete checkpoint has the partition up to 10, with an open transaction. The partition is behind in the next one.
class TornCheckpoint : public CheckpointPlan {
 protected:
  TornCheckpoint() {
    begin_transaction();
    begin_checkpoint();
    report_cut(10);
    upload(0, 10);
    EXPECT_EQ(reach(), "0..10");
    complete_ = checkpoint_;
    roll(20);
    upload(0, 20);
  }
  void end_transaction(bool commit) {
    apply([&](metadata::Command& command) {
      auto& change = *command.mutable_change_transactions()->add_changes();
      *change.mutable_producer() =
          metadata::producer_message("x", cluster_.view()->transactions().ids.find("x")->producer);
      change.mutable_end()->set_commit(commit);
    });
  }
  bool falls_back() {
    begin_checkpoint();
    return fall_back(checkpoint_, update().torn, complete_).has_value();
  }
  std::uint64_t restored_end() { return restored_state(checkpoint_, 0).value().topics(0).restored_end(); }

  metadata::StoredCheckpoint complete_;
};

TEST_F(TornCheckpoint, HasThePartitionAsTheLastCompleteOneHadIt) {
  end_transaction(false);
  ASSERT_TRUE(falls_back());
  EXPECT_EQ(restored_end(), 10U);
  EXPECT_EQ(restored_state(checkpoint_, 0).value().topics(0).segments(0).upload().nonce(),
            complete_.state().topics(0).segments(0).upload().nonce());
}

TEST_F(TornCheckpoint, HasNothingOfWhatWasTrimmedSince) {
  begin_checkpoint();
  const CheckpointProgress progress = update();
  checkpoint_.mutable_ranges(0)->set_start(20);
  ASSERT_TRUE(fall_back(checkpoint_, progress.torn, complete_));
  EXPECT_EQ(restored_end(), 20U);
  EXPECT_EQ(restored_state(checkpoint_, 0).value().topics(0).segments_size(), 1);
}

TEST_F(TornCheckpoint, IsNotWrittenAfterACommit) {
  end_transaction(true);
  EXPECT_FALSE(falls_back());
}

}  // namespace
}  // namespace walrus::backup
