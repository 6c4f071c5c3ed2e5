#include "backup/format/damage_notes.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <set>
#include <vector>

#include "metadata/state/backup/lost_records.h"
#include "tests/unit/backup/backed_up_cluster.h"

namespace walrus::backup {
namespace {

TEST(DamageNote, HasAKeyThatLaterVersionsMustRead) {
  const DamageNote note{0xab, 7, 3, 10, 12};
  EXPECT_EQ(note.key(), "00000000000000ab/damaged/7-3-10-12");
  EXPECT_EQ(DamageNote::parse(note.key()).value().last, 12U);
  EXPECT_FALSE(DamageNote::parse(note.key() + ".new"));
}

class BucketDamage : public BackedUpCluster {
 protected:
  void report_lost(std::uint64_t from, std::uint64_t to) {
    apply([&](metadata::Command& command) {
      metadata::LostRecords& lost = *command.mutable_change_backup()->mutable_lost();
      lost.set_partition(id_);
      lost.set_from(from);
      lost.set_to(to);
    });
  }
  Status report_found(std::uint64_t before, metadata::Version version) {
    metadata::Command command;
    command.mutable_change_backup()->mutable_found()->set_partition(id_);
    command.mutable_change_backup()->mutable_found()->set_before(before);
    command.mutable_change_backup()->mutable_found()->set_version(version);
    return cluster_.apply(command).status;
  }
  std::int64_t recovery_point_after_checkpoint(std::int64_t time_ms) {
    begin_checkpoint();
    apply([&](metadata::Command& command) {
      auto& end = *command.mutable_change_backup()->mutable_end_checkpoint();
      end.set_checkpoint(cluster_.view()->backup().state.in_flight());
      end.set_recovery_point_ms(time_ms);
    });
    return cluster_.view()->backup().state.recovery_point_ms();
  }
};

TEST_F(BucketDamage, TheSearchFindsJustTheCheckpointsThatNeedANotedObject) {
  std::mt19937 random(1);
  roll(10);
  std::vector<CheckpointName> names;
  std::vector<metadata::Upload> uploads = {upload(0, 10)};
  std::vector<std::size_t> upload_of;
  for (int i = 0; i < 60; ++i) {
    begin_checkpoint();
    if (random() % 5 == 0) uploads.push_back(upload(0, 10));  // while the checkpoint is in flight
    update();
    names.push_back({kTimeline, checkpoint_.state().version()});
    objects_.objects[names.back().key()] = SharedBytes(encode_checkpoint(checkpoint_));
    upload_of.push_back(uploads.size() - 1);
    if (random() % 7 == 0) uploads.push_back(upload(0, 10));
  }
  object_store::BlockingBucket bucket(objects_);
  for (std::size_t lost = 0; lost < uploads.size(); ++lost) {
    const DamageNote note{kTimeline, id_, 0, uploads[lost].version(), uploads[lost].version()};
    objects_.objects[note.key()] = {};
    std::set<std::uint64_t> expected;
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (upload_of[i] == lost) expected.insert(names[i].version);
    }
    EXPECT_EQ(object_store::BlockingBucket::run(find_damaged_checkpoints(bucket, names)).value(), expected) << lost;
    objects_.objects.erase(note.key());
  }
}

TEST_F(BucketDamage, LostRecordsHoldTheRecoveryPointUntilTheyAreFoundOrTrimmed) {
  roll(10);
  roll(20);
  EXPECT_EQ(recovery_point_after_checkpoint(1), 1);
  report_lost(5, 8);
  const metadata::Version searched = cluster_.view()->version();
  report_lost(12, 15);
  EXPECT_EQ(recovery_point_after_checkpoint(2), 1);
  EXPECT_FALSE(report_found(15, searched)) << "the search began before the second report";
  EXPECT_TRUE(report_found(12, cluster_.view()->version()));
  EXPECT_EQ(lost_records_of(*cluster_.view(), *partition())->from(), 12U);
  EXPECT_EQ(recovery_point_after_checkpoint(3), 1);
  trim(20);
  EXPECT_EQ(recovery_point_after_checkpoint(4), 4);
}

}  // namespace
}  // namespace walrus::backup
