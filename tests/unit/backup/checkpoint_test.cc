// The life of a checkpoint: how far it reaches, what a restore makes of it, and what a sweep keeps for it.
#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>

#include "backup/format/restored_state.h"
#include "backup/service/sweep.h"
#include "metadata/state/feature_level.h"
#include "tests/unit/backup/backed_up_cluster.h"

namespace walrus::backup {
namespace {

class CheckpointPlan : public BackedUpCluster {
 protected:
  /// "start..end", and what the checkpoint would do about the rest.
  std::string reach() {
    const CheckpointProgress progress = update();
    const metadata::StoredCheckpoint::Range& range = checkpoint_.ranges(0);
    EXPECT_EQ(range.behind(), progress.behind == 1);
    const char* const rest = progress.hopeful > 0 ? " waits" : " gives up";
    return fmt::format("{}..{}{}{}", range.start(), range.end(), range.behind() ? rest : "",
                       progress.torn ? " torn" : "");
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

/// The first checkpoint needs one upload of a sealed segment.
class BucketSweep : public BackedUpCluster {
 protected:
  BucketSweep() {
    roll(10);
    uploaded_ = upload(0, 10);
    first_ = write_checkpoint(0);
  }

  std::string write_checkpoint(std::uint64_t after_ms, bool complete = true) {
    begin_checkpoint(after_ms);
    const metadata::Snapshot& state = checkpoint_.state();
    const std::string key = CheckpointName{kTimeline, state.version(), 0, state.backup().passed_ms(), complete}.key();
    objects_.objects[key] = SharedBytes(encode_checkpoint(checkpoint_));
    return key;
  }
  /// The next sweep keeps none of the earlier checkpoints.
  void let_the_window_pass() {
    write_checkpoint(1);
    write_checkpoint(kKeepMs);
  }
  Status run() {
    std::optional<Status> result;
    const Context context = context_for(objects_.on(world_, loop_));
    io::RunningFlow running;
    running.start(
        [](const Context& in, std::optional<Status>& to) -> io::Flow<> { to = co_await sweep(in); }(context, result));
    world_.run_until([&] { return result.has_value(); }, std::chrono::minutes(1));
    return result.value();
  }
  bool has(const std::string& key) { return objects_.objects.contains(key); }
  std::ptrdiff_t objects_of(const metadata::Upload& upload) {
    return std::ranges::count_if(objects_.objects, [&](const auto& object) {
      return DataName::parse(object.first).value_or(DataName()).nonce == upload.nonce();
    });
  }

  metadata::Upload uploaded_;
  std::string first_;
};

TEST_F(BucketSweep, KeepsADeletedTopicWhileAnyTimeInTheWindowHasIt) {
  const std::string notes = data_of(kTimeline) + "notes.txt";
  objects_.objects[notes] = {};
  delete_topic();
  const std::string second = write_checkpoint(1);
  write_checkpoint(kKeepMs - 1);
  ASSERT_TRUE(run());
  EXPECT_TRUE(has(first_));
  EXPECT_EQ(objects_of(uploaded_), 2);
  write_checkpoint(1);
  ASSERT_TRUE(run());
  EXPECT_FALSE(has(first_));
  EXPECT_EQ(objects_of(uploaded_), 0);
  EXPECT_TRUE(has(second) && has(notes));
  EXPECT_EQ(counters_.deleted_objects, 3U);
}

TEST_F(BucketSweep, APartialCheckpointReplacesNoCompleteOne) {
  delete_topic();
  write_checkpoint(1, false);
  write_checkpoint(kKeepMs);
  ASSERT_TRUE(run());
  EXPECT_TRUE(has(first_));
  EXPECT_EQ(objects_of(uploaded_), 2);
}

TEST_F(BucketSweep, DeletesAnUnrecordedUploadOnlyWhenItCanNeverBeRecorded) {
  const metadata::Upload abandoned = write_objects(1, 12);
  let_the_window_pass();
  ASSERT_TRUE(run());
  EXPECT_EQ(objects_of(abandoned), 2);
  const metadata::Upload recorded = upload(1, 14);
  let_the_window_pass();
  ASSERT_TRUE(run());
  EXPECT_EQ(objects_of(abandoned), 0);
  EXPECT_EQ(objects_of(recorded), 2);
  EXPECT_EQ(objects_of(uploaded_), 2);
}

TEST_F(BucketSweep, DeletesNothingUnderAHold) {
  delete_topic();
  let_the_window_pass();
  objects_.objects[hold_key(kTimeline, 0xcd)] = {};
  ASSERT_TRUE(run());
  EXPECT_EQ(counters_.deleted_objects, 0U);
  objects_.objects.erase(hold_key(kTimeline, 0xcd));
  ASSERT_TRUE(run());
  EXPECT_EQ(objects_of(uploaded_), 0);
}

TEST_F(BucketSweep, DeletesNothingWhenAnotherClusterWritesToTheTimeline) {
  delete_topic();
  let_the_window_pass();
  for (const std::string& foreign : {CheckpointName{kTimeline, 1'000'000}.key(), ClaimName{kTimeline, 99, 1}.key()}) {
    objects_.objects[foreign] = {};
    const Status swept = run();
    ASSERT_FALSE(swept) << foreign;
    EXPECT_EQ(swept.error().code, ErrorCode::kFenced);
    EXPECT_EQ(counters_.deleted_objects, 0U);
    objects_.objects.erase(foreign);
  }
}

TEST_F(BucketSweep, HasASegmentUploadedAgainWhoseObjectIsMissing) {
  objects_.objects.erase(DataName::index_of(uploaded_).key());
  ASSERT_TRUE(run());
  begin_checkpoint();
  EXPECT_THAT(uploads_in(checkpoint_.state()), testing::IsEmpty());
}

}  // namespace
}  // namespace walrus::backup
