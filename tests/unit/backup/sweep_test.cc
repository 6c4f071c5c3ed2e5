// What a sweep deletes, and what it keeps.
#include "backup/service/sweep.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "metadata/state/backup/backup_claims.h"
#include "tests/unit/backup/backed_up_cluster.h"

namespace walrus::backup {
namespace {

/// The first checkpoint needs one upload of a sealed segment.
class BucketSweep : public BackedUpCluster {
 protected:
  BucketSweep() {
    objects_.objects[marker_key(kTimeline)] = {};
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
    running.start([](const Context& in, DeletedSince& deleted, std::optional<Status>& to) -> io::Flow<> {
      to = co_await sweep(in, deleted);
    }(context, deleted_, result));
    world_.run_until([&] { return result.has_value(); }, std::chrono::minutes(1));
    return result.value();
  }
  bool has(const std::string& key) { return objects_.objects.contains(key); }
  std::ptrdiff_t objects_of(const metadata::Upload& upload) {
    return std::ranges::count_if(objects_.objects, [&](const auto& object) {
      return DataName::parse(object.first).value_or(DataName()).nonce == upload.nonce();
    });
  }

  /// Writes a shared upload of the open segment. The metadata does not know of the upload yet.
  metadata::Upload write_shared(std::uint64_t end) {
    metadata::Upload upload = uploaded_;
    upload.set_segment(1);
    upload.set_version(cluster_.view()->version());
    upload.set_nonce(1'000 + end);
    upload.set_end(end);
    upload.set_objects(1);
    upload.mutable_shared();
    objects_.objects[DataName::index_of(upload).key()] = SharedBytes(std::string(upload.index_bytes(), 'i'));
    return upload;
  }
  metadata::Upload record_shared(const metadata::Upload& upload) {
    apply([&](metadata::Command& command) {
      *command.mutable_change_backup()->mutable_shared_uploads()->add_uploads() = upload;
    });
    return upload;
  }
  void fill_the_bucket() {
    objects_.refuses = [](const auto& request) { return request.kind == object_store::Request::Kind::kPut; };
    apply([&](metadata::Command& command) {
      *command.mutable_change_backup() = metadata::next_claim(cluster_.view()->backup().state, 7);
    });
    apply([&](metadata::Command& command) {
      command.mutable_change_backup()->set_unrivalled(cluster_.view()->version());
    });
  }
  void consent() {
    apply([](metadata::Command& command) { command.mutable_change_backup()->set_only_writer(true); });
  }

  metadata::Upload uploaded_;
  std::string first_;
  DeletedSince deleted_;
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

TEST_F(BucketSweep, KeepsASharedObjectWhileAKeptCheckpointCanNeedIt) {
  const metadata::Upload first = record_shared(write_shared(12));
  let_the_window_pass();
  const metadata::Upload second = record_shared(write_shared(14));
  ASSERT_TRUE(run());
  EXPECT_EQ(objects_of(first) + objects_of(second), 2);
  let_the_window_pass();
  ASSERT_TRUE(run());
  EXPECT_EQ(objects_of(first), 0);
  EXPECT_EQ(objects_of(second), 1);
}

TEST_F(BucketSweep, ASharedObjectFromBeforeACheckpointIsNeverRecordedAfterIt) {
  const metadata::Upload late = write_shared(12);
  let_the_window_pass();
  ASSERT_TRUE(run());
  EXPECT_EQ(objects_of(late), 0);
  record_shared(late);
  EXPECT_FALSE(partition()->last().upload);
}

TEST_F(BucketSweep, HasATailUploadedAgainWhoseSharedObjectIsMissing) {
  objects_.objects.erase(DataName::index_of(record_shared(write_shared(12))).key());
  ASSERT_TRUE(run());
  EXPECT_EQ(partition()->last().uploaded_end(), Offset(10));
}

TEST_F(BucketSweep, OfAFullBucketWaitsForConsentThatWasGivenSinceTheLastCompleteCheckpoint) {
  consent();
  begin_checkpoint();
  apply([&](metadata::Command& command) {
    auto& end = *command.mutable_change_backup()->mutable_end_checkpoint();
    end.set_checkpoint(cluster_.view()->backup().state.in_flight());
    end.set_recovery_point_ms(1);
  });
  fill_the_bucket();
  delete_topic();
  const auto sweep_for_three_windows = [this] {
    for (int i = 0; i < 3; ++i) {
      EXPECT_TRUE(run());
      world_.run_for(std::chrono::milliseconds(kKeepMs));
    }
    return objects_of(uploaded_);
  };
  EXPECT_EQ(sweep_for_three_windows(), 2);
  consent();
  apply([](metadata::Command& command) { command.mutable_change_backup()->set_confirm_claim(7); });
  fill_the_bucket();  // one claim had room
  EXPECT_EQ(sweep_for_three_windows(), 0);
}

TEST_F(BucketSweep, OfAFullBucketDeletesOnlyATopicThatHasBeenDeletedForTheWindow) {
  const auto sweep_after_the_window = [this] {
    world_.run_for(std::chrono::milliseconds(kKeepMs));
    EXPECT_TRUE(run());
    return objects_of(uploaded_);
  };
  fill_the_bucket();
  consent();
  EXPECT_EQ(sweep_after_the_window() + sweep_after_the_window(), 4);
  delete_topic();
  EXPECT_EQ(sweep_after_the_window(), 2);
  objects_.objects[hold_key(kTimeline, 0xcd)] = {};
  EXPECT_EQ(sweep_after_the_window(), 2);
  objects_.objects.erase(hold_key(kTimeline, 0xcd));
  EXPECT_EQ(sweep_after_the_window(), 2);
  EXPECT_EQ(sweep_after_the_window(), 0);
  EXPECT_TRUE(has(first_));
}

}  // namespace
}  // namespace walrus::backup
