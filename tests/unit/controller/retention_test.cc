#include "controller/deletion/retention.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "tests/fakes/fake_metadata.h"

namespace walrus::controller {
namespace {

using namespace std::chrono_literals;

constexpr std::int64_t kNow = 1'000'000;

/// A topic "t" of sealed segments with ten records and 1,000 bytes each, one sealed every 100 ms, and an open one
/// after them. The latest record of segment i has the time `first_ms` + i * 100.
class RetentionTest : public testing::Test {
 protected:
  void make(metadata::TopicSettings settings, int segments, std::int64_t first_ms, std::uint64_t records = 10) {
    cluster_.add_node(NodeId(1));
    metadata::Command create;
    create.mutable_create_topic()->set_name("t");
    *create.mutable_create_topic()->mutable_settings() = std::move(settings);
    ASSERT_TRUE(cluster_.apply(create).status);
    roll(segments, first_ms, records);
  }
  void roll(int segments, std::int64_t first_ms, std::uint64_t records) {
    for (int i = 0; i < segments; ++i) {
      metadata::Command roll;
      auto& seal = *roll.mutable_seal_and_open();
      seal.set_topic_id(topic()->id.value());
      seal.set_segment_id(topic()->last().id.value());
      seal.set_epoch(topic()->last().epoch.value());
      seal.set_end(topic()->last().base.value() + records);
      seal.set_bytes(100 * records);
      seal.set_latest_ms(first_ms == 0 ? 0 : first_ms + i * 100);
      seal.add_holders(topic()->last().leader.value());
      ASSERT_TRUE(cluster_.apply(roll).status);
      pass(0ms);
      pass(100ms);
    }
  }
  /// Time goes by, and the node sees it.
  void pass(io::Duration time) {
    now_ += time;
    if (watching_) time_.observe(cluster_.view()->version(), now_, wall_ms_);
  }
  /// The node comes back with another disk, which is empty.
  void wipe(std::uint64_t number) {
    metadata::Command down;
    down.mutable_set_node_state()->set_node_id(number);
    down.mutable_set_node_state()->set_disk_id(metadata::uuid_bytes(Uuid(number, number)));
    down.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(metadata::NodeState::kDown));
    ASSERT_TRUE(cluster_.apply(down).status);
    metadata::Command back;
    back.mutable_upsert_node()->set_node_id(number);
    back.mutable_upsert_node()->set_disk_id(metadata::uuid_bytes(Uuid(99, number)));
    back.mutable_upsert_node()->set_raft_id(9900 + number);
    ASSERT_TRUE(cluster_.apply(back).status);
  }
  /// How many segments are left when retention has done its work.
  std::size_t left() {
    if (const auto command = plan_trim(*cluster_.view(), *topic(), time_)) EXPECT_TRUE(cluster_.apply(*command).status);
    EXPECT_FALSE(plan_trim(*cluster_.view(), *topic(), time_)) << "not done in one go";
    return topic()->segments.size();
  }
  metadata::PartitionPtr topic() { return cluster_.view()->find_partition("t"); }

  testing_fakes::FakeMetadata cluster_;
  PassedTime time_;
  io::TimePoint now_{};
  std::int64_t wall_ms_ = kNow;
  bool watching_ = true;  // the node runs
};

class RetentionAfterAForcedPromotion : public RetentionTest {
 protected:
  RetentionAfterAForcedPromotion() {
    cluster_.add_node(NodeId(1));
    cluster_.raise_level();
    metadata::Command mirror;
    mirror.mutable_change_mirror()->set_name("east");
    mirror.mutable_change_mirror()->mutable_configure();
    EXPECT_TRUE(cluster_.apply(mirror).status);
    metadata::Command copy;
    copy.mutable_set_partitions()->set_name("t");
    copy.mutable_set_partitions()->set_count(1);
    copy.mutable_set_partitions()->mutable_settings()->set_retention_ms(250);
    copy.mutable_set_partitions()->mutable_mirrored()->set_mirror("east");
    copy.mutable_set_partitions()->mutable_mirrored()->add_starts(0);
    EXPECT_TRUE(cluster_.apply(copy).status);
    auto& promote = *mirror.mutable_change_mirror()->mutable_promote();
    promote.add_topic_ids(topic()->id.value());
    promote.mutable_record()->set_forced(true);
    promote.mutable_record()->add_topics()->set_id(topic()->id.value());
    EXPECT_TRUE(cluster_.apply(mirror).status);
    roll(5, kNow, 10);
  }
};

TEST_F(RetentionAfterAForcedPromotion, WaitsForAnHour) {
  for (int second = 0; second < 3'590; ++second) pass(1s);
  EXPECT_EQ(left(), 6u);
  for (int second = 0; second < 300; ++second) pass(1s);
  EXPECT_EQ(left(), 1u);
}

TEST_F(RetentionTest, WithoutABoundEverythingStays) {
  make({}, 5, 1);
  EXPECT_EQ(left(), 6u);
}

TEST_F(RetentionTest, ByTimeGoesWhatWasSealedLongerAgo) {
  metadata::TopicSettings settings;
  settings.set_retention_ms(250);
  make(settings, 5, kNow);  // sealed 500, 400, 300, 200, 100 ms ago
  EXPECT_EQ(left(), 3u);
}

TEST_F(RetentionTest, RecordsFromTheFutureHoldNothingAndRecordsFromThePastDeleteNothing) {
  metadata::TopicSettings settings;
  settings.set_retention_ms(250);
  make(settings, 2, kNow + 1'000'000'000);
  make(settings, 3, 1);
  EXPECT_EQ(left(), 3u);
  pass(300ms);
  EXPECT_EQ(left(), 1u);
}

TEST_F(RetentionTest, TheEmptySegmentsOfAnIdlePartitionGoByTime) {
  metadata::TopicSettings settings;
  settings.set_retention_ms(1000);
  make(settings, 3, 0, 0);
  make(settings, 1, kNow);
  EXPECT_EQ(left(), 5u);
  pass(700ms);
  EXPECT_EQ(left(), 2u);
}

TEST_F(RetentionTest, TheSystemClockDeletesNothing) {
  metadata::TopicSettings settings;
  settings.set_retention_ms(1000);
  make(settings, 5, kNow);
  wall_ms_ += 1'000'000'000;
  pass(100ms);
  EXPECT_EQ(left(), 6u);
}

TEST_F(RetentionTest, WhatWasSealedBeforeThisNodeBeganToCountIsNoOlderThanTheCount) {
  metadata::TopicSettings settings;
  settings.set_retention_ms(250);
  watching_ = false;
  make(settings, 5, kNow - 500);  // by their records 400, 300, 200, 100, 0 ms older than the newest of them
  watching_ = true;
  pass(0ms);
  pass(250ms);
  EXPECT_EQ(left(), 6u);
  pass(1ms);
  EXPECT_EQ(left(), 1u);
}

TEST_F(RetentionTest, AClockThatIsWrongWhenTheNodeStartsDeletesNothing) {
  metadata::TopicSettings settings;
  settings.set_retention_ms(1000);
  watching_ = false;
  make(settings, 5, kNow - 500);
  watching_ = true;
  wall_ms_ += 1'000'000'000;
  pass(0ms);
  EXPECT_EQ(left(), 6u);
}

TEST_F(RetentionTest, BySizeAsMuchIsKeptAsWasAsked) {
  metadata::TopicSettings settings;
  settings.set_retention_bytes(2500);
  make(settings, 5, 1);
  EXPECT_EQ(left(), 4u);  // 3,000 bytes in sealed segments
}

TEST_F(RetentionTest, ByRecordsAsManyAreKeptAsWereAsked) {
  metadata::TopicSettings settings;
  settings.set_retention_records(20);
  make(settings, 5, 1);
  EXPECT_EQ(left(), 3u);
}

TEST_F(RetentionTest, WhatIsLostIsNoReasonToDeleteWhatIsNot) {
  metadata::TopicSettings settings;
  settings.set_retention_records(30);
  settings.set_retention_bytes(3000);
  cluster_.add_node(NodeId(2));
  make(settings, 5, 1);
  wipe(2);
  const auto lost = std::ranges::count_if(topic()->segments, &metadata::SegmentInfo::lost);
  ASSERT_GT(lost, 0);
  ASSERT_LT(lost, 4);
  EXPECT_EQ(left(), 6u);
}

TEST_F(RetentionTest, TheBoundThatTakesMostDecides) {
  metadata::TopicSettings settings;
  settings.set_retention_records(40);
  settings.set_retention_ms(150);
  make(settings, 5, kNow - 500);
  EXPECT_EQ(left(), 2u);
}

TEST_F(RetentionTest, WhatHasNoKnownTimeGoesLikeTheRest) {
  metadata::TopicSettings settings;
  settings.set_retention_ms(50);
  make(settings, 3, 0);
  EXPECT_EQ(left(), 1u);
}

TEST_F(RetentionTest, SegmentsFromTheFutureAreNamed) {
  metadata::TopicSettings settings;
  settings.set_retention_ms(1000);
  make(settings, 3, kNow);
  EXPECT_FALSE(find_future(*topic(), kNow));
  const auto found = find_future(*topic(), kNow - 3'600'000);
  ASSERT_TRUE(found);
  EXPECT_EQ(found->partition, "t");
  EXPECT_EQ(found->segment, SegmentId(2));
  EXPECT_EQ(found->ahead_ms, 3'600'200);
}

TEST_F(RetentionTest, TheOpenSegmentStaysWhateverIsAsked) {
  metadata::TopicSettings settings;
  settings.set_retention_ms(1);
  make(settings, 3, 1);
  EXPECT_EQ(left(), 1u);
  EXPECT_EQ(topic()->start(), Offset(30));
}

}  // namespace
}  // namespace walrus::controller
