// What the controller plans, and what the commands of a pass do to the metadata.
#include <gmock/gmock.h>

#include <random>

#include "base/limits.h"
#include "controller/cleaning_plan.h"
#include "metadata/state/partitions/compaction.h"
#include "metadata/state/partitions/topic_settings.h"
#include "tests/fakes/test_seed.h"
#include "tests/unit/metadata/segments_fixture.h"

namespace walrus::metadata {
namespace {

using namespace std::chrono_literals;

class Passes : public SegmentsFixture {
 protected:
  Passes() {
    create(3);
    configure({});
  }

  void upgrade() {
    Command command;
    raft::Members members;
    for (std::uint64_t node = 1; node <= 5; ++node) {
      UpsertNode& upsert = *command.mutable_upsert_node();
      upsert.set_node_id(node);
      upsert.set_disk_id(uuid_bytes(Uuid(node, node)));
      upsert.set_raft_id(100 + node);
      upsert.set_level(level_of(Feature::kCompaction));
      ASSERT_TRUE(apply(command));
      members.push_back({.raft_id = RaftId(100 + node), .node_id = NodeId(node)});
    }
    state_.set_members(members);
    command.mutable_raise_level()->set_level(level_of(Feature::kCompaction));
    ASSERT_TRUE(apply(command));
  }
  /// Also checks that the state survives a snapshot.
  Status execute(const Command& command) {
    const Status status = apply(command);
    ClusterState restored;
    EXPECT_TRUE(restored.restore(state_.snapshot()));
    EXPECT_EQ(restored.snapshot(), state_.snapshot());
    time_.observe(index_, now_, 0);
    return status;
  }
  void wait(std::chrono::seconds time) {
    for (; time > 0s; time -= 1s) time_.observe(index_, now_ += 1s, 0);
  }
  void configure(const TopicConfigs& configs, std::uint64_t retention_ms = 0, bool compacted = true) {
    Command command;
    SetTopicOptions& set = *command.mutable_set_topic_options();
    set.set_topic_id(topic()->id.value());
    set.set_expected_version(topic()->topic->options_version);
    set.mutable_settings()->set_compacted(compacted);
    set.mutable_settings()->set_retention_ms(retention_ms);
    write_configs(configs, *set.mutable_configs());
    ASSERT_TRUE(execute(command));
  }
  void seal(std::uint64_t bytes = 100, std::uint64_t records = 10) {
    const SegmentInfo open = topic()->last();
    Command command;
    SealAndOpen& sealing = *command.mutable_seal_and_open();
    sealing.set_topic_id(topic()->id.value());
    sealing.set_segment_id(open.id.value());
    sealing.set_epoch(open.epoch.value());
    sealing.set_end(open.base.value() + records);
    sealing.set_bytes(bytes);
    for (const NodeId node : open.replicas) sealing.add_holders(node.value());
    ASSERT_TRUE(execute(command));
  }
  void trim(Offset before) {
    Command command;
    command.mutable_trim_topic()->set_topic_id(topic()->id.value());
    command.mutable_trim_topic()->set_before(before.value());
    ASSERT_TRUE(execute(command));
  }
  Cleaning cleaning() { return *topic()->cleaning; }
  /// Executes what the controller wants now; true if there is a pass then.
  bool plan() {
    const metadata::ViewPtr view = state_.view();
    controller::CleaningPlanner planner(*view, time_);
    for (const metadata::PartitionInfo* partition : view->all_partitions()) planner.add(*partition);
    for (const Command& command : planner.take_commands()) EXPECT_TRUE(execute(command));
    return cleaning().pass.has_value();
  }
  auto& addressed(auto* command) {
    command->set_topic_id(topic()->id.value());
    command->set_segment_id(cleaning().next_id.value());
    return *command;
  }
  Command staging(std::size_t first, std::size_t last) {
    Command command;
    StageCleaned& stage = addressed(command.mutable_stage_cleaned());
    stage.set_incarnation(incarnation(cleaning().pass->cleaner.value()));
    stage.set_first_input(topic()->segments[first].id.value());
    stage.set_last_input(topic()->segments[last].id.value());
    stage.set_hash(77);
    stage.set_bytes(100);
    return command;
  }
  Status copy() { return change_holder(true, cleaning().next_id.value(), cleaning().pass->cleaner.value() % 5 + 1); }
  Status swap() {
    Command command;
    addressed(command.mutable_swap_cleaned());
    return execute(command);
  }
  Status end(std::optional<Offset> clean_end, bool tombstones = false) {
    Command command;
    command.mutable_end_cleaning()->set_topic_id(topic()->id.value());
    command.mutable_end_cleaning()->set_began(cleaning().pass->began);
    command.mutable_end_cleaning()->set_found_tombstones(tombstones);
    if (clean_end) command.mutable_end_cleaning()->set_clean_end(clean_end->value());
    return execute(command);
  }
  void clean_all(bool tombstones = false) {
    ASSERT_TRUE(plan());
    ASSERT_TRUE(execute(staging(0, topic()->segments.size() - 2)) && copy() && swap());
    ASSERT_TRUE(end(topic()->last().base, tombstones));
  }

  controller::PassedTime time_;
  io::TimePoint now_;
};

TEST_F(Passes, ATopicOfAnEarlierVersionIsCleanedOnceAllNodesCanAndInvalidConfigsCountAsUnset) {
  configure({{"delete.retention.ms", "7 days"}, {"min.cleanable.dirty.ratio", "nan"}, {"min.compaction.lag.ms", "-1"}});
  seal();
  EXPECT_FALSE(plan());
  upgrade();
  EXPECT_TRUE(plan());
  EXPECT_EQ(topic()->topic->effective.delete_retention_ms, 86'400'000u);
}

class UpgradedPasses : public Passes {
 protected:
  UpgradedPasses() {
    upgrade();
    seal();
    seal();
  }
};

TEST_F(UpgradedPasses, InputsAreReplacedOnlyOnceAMajorityHoldsTheResult) {
  ASSERT_TRUE(plan());
  EXPECT_FALSE(execute(staging(1, 1))) << "an uncleaned one would stay before it";
  EXPECT_FALSE(execute(staging(0, 2))) << "the open one";
  ASSERT_TRUE(execute(staging(0, 1)));
  EXPECT_EQ(swap().error().code, ErrorCode::kUnavailable);
  EXPECT_FALSE(end(Offset(20))) << "nothing is clean yet";
  EXPECT_FALSE(topic()->has_dropped(SegmentId(0)) || topic()->has_dropped(kFirstCleanedId));
  ASSERT_TRUE(copy() && swap());
  EXPECT_EQ(topic()->segment_at(Offset(3))->id, kFirstCleanedId);
  EXPECT_EQ(topic()->segment_at(Offset(3))->number(), SegmentId(1));
  EXPECT_TRUE(topic()->has_dropped(SegmentId(1)));
  EXPECT_FALSE(topic()->has_dropped(kFirstCleanedId) || topic()->has_dropped(cleaning().next_id));
}

TEST_F(UpgradedPasses, ATakeoverGivesUpWhatTheCleanerWroteBeforeItsRestart) {
  ASSERT_TRUE(plan());
  const Command late = staging(0, 1);
  ASSERT_TRUE(execute(late));
  Command takeover;
  addressed(takeover.mutable_take_over_cleaning());
  ASSERT_TRUE(execute(takeover));
  EXPECT_TRUE(topic()->has_dropped(kFirstCleanedId));
  EXPECT_FALSE(execute(takeover) || execute(late) || swap());
}

TEST_F(UpgradedPasses, APassEndsWhenItsOptionsInputsOrHoldersChange) {
  seal();
  const std::function<void()> changes[] = {[&] { configure({}); }, [&] { trim(Offset(10)); },
                                           [&] { wipe(cleaning().pass->cleaner.value()); },
                                           [&] { configure({}, 0, false); }};
  for (const auto& change : changes) {
    ASSERT_TRUE(plan() && execute(staging(0, 1)) && copy());
    const SegmentId staged = cleaning().next_id;
    change();
    EXPECT_FALSE(cleaning().pass);
    EXPECT_TRUE(topic()->has_dropped(staged));
  }
  EXPECT_FALSE(plan());
}

TEST_F(UpgradedPasses, AnotherNodeTakesOverAfterAPauseThatGrows) {
  ASSERT_TRUE(plan());
  const NodeId first = cleaning().pass->cleaner;
  ASSERT_TRUE(end(std::nullopt));
  EXPECT_FALSE(plan());
  wait(1s);
  ASSERT_TRUE(plan());
  EXPECT_NE(cleaning().pass->cleaner, first);
  set_state(cleaning().pass->cleaner.value(), NodeState::kDown);
  EXPECT_FALSE(plan());
  wait(1s);
  EXPECT_FALSE(plan());
  wait(1s);
  EXPECT_TRUE(plan());
}

TEST_F(UpgradedPasses, TheDirtyRatioOrTheMaximumLagStartsOne) {
  configure({{"max.compaction.lag.ms", "60000"}});
  clean_all();
  seal(100);
  EXPECT_FALSE(plan());
  seal(1);
  clean_all();
  seal(1);
  wait(59s);
  EXPECT_FALSE(plan());
  wait(1s);
  clean_all();
  seal(0, 0);
  wait(100s);
  EXPECT_FALSE(plan());
}

TEST_F(UpgradedPasses, SegmentsYoungerThanTheMinimumLagAreLeftOut) {
  configure({{"min.compaction.lag.ms", "10000"}});
  wait(9s);
  seal();
  EXPECT_FALSE(plan());
  wait(1s);
  ASSERT_TRUE(plan());
  EXPECT_EQ(cleaning().pass->dirty_end, Offset(20));
}

TEST_F(UpgradedPasses, NothingIsCleanedFromALostSegmentOnUntilItIsTrimmed) {
  const SegmentInfo first = topic()->segments.front();
  for (const NodeId holder : first.replicas) wipe(holder.value());
  EXPECT_FALSE(plan());
  trim(first.end);
  EXPECT_TRUE(plan());
}

TEST_F(UpgradedPasses, TombstonesExpireNeverEarlyAndAtMostTwiceAsLateHoweverOftenPassesCome) {
  configure({{"delete.retention.ms", "64000"}});
  std::map<Offset, io::TimePoint> cleaned_at;
  for (int i = 0; i < 300; ++i, wait(1s)) {
    seal(1'000);
    ASSERT_TRUE(plan());
    for (; !cleaned_at.empty() && cleaned_at.begin()->first <= cleaning().pass->tombstones_before;
         cleaned_at.erase(cleaned_at.begin())) {
      ASSERT_GE(now_ - cleaned_at.begin()->second, 68s);
    }
    clean_all(true);
    cleaned_at[cleaning().clean_end] = now_;
    ASSERT_LE(now_ - cleaned_at.begin()->second, 2 * 68s);
    ASSERT_LE(cleaning().tombstones.size(), limits::kMaxTombstoneCheckpoints);
  }
  wait(75s);
  clean_all();
  EXPECT_FALSE(plan());
}

TEST_F(UpgradedPasses, ProducersAreKeptForTenToTwentyMinutes) {
  std::map<Offset, io::TimePoint> sealed_at{{Offset(0), now_}};
  for (int minute = 0; minute < 45; ++minute, wait(60s)) {
    seal(1'000);
    sealed_at[topic()->last().base] = now_;
    clean_all();
    const Offset from = cleaning().producers_from.offset;
    EXPECT_TRUE(from == Offset(0) || now_ - sealed_at.at(from) >= 10min);
    EXPECT_LE(now_ - sealed_at.at(from), 20min);
  }
}

TEST_F(UpgradedPasses, WithRetentionOnlySegmentsOfAboutOneAgeAreMerged) {
  configure({}, 100'000);
  for (int i = 0; i < 5; ++i) {
    wait(10s);
    seal();
  }
  ASSERT_TRUE(plan());
  EXPECT_THAT(cleaning().pass->boundaries, testing::ElementsAre(Offset(40), Offset(60)));
}

TEST_F(UpgradedPasses, AnyOrderOfSwapsAndTrimsLeavesAListInWhichAllIsFound) {
  std::mt19937_64 random(test_seed());
  configure({{"min.cleanable.dirty.ratio", "0"}});
  for (int round = 0; round < 100; ++round) {
    for (std::uint64_t i = random() % 3; i < 3; ++i) seal();
    const PartitionPtr before = topic();
    const std::size_t first = random() % (before->segments.cleaned().size() + 1);
    const std::size_t last = std::min<std::size_t>(first + random() % 3, before->segments.size() - 2);
    ASSERT_TRUE(plan() && execute(staging(first, last)) && copy() && swap() && end(cleaning().clean_end));
    ASSERT_EQ(topic()->segments.size(), before->segments.size() - (last - first));
    std::size_t added = 0;
    topic()->segments.each_changed(&before->segments, [&](const auto&, const auto* earlier) { added += !earlier; });
    ASSERT_EQ(added, 1u);
    if (random() % 20 == 0) trim(Offset(random() % topic()->last().base.value()));
    const PartitionPtr now = topic();
    for (const SegmentInfo& segment : before->segments) ASSERT_EQ(now->has_dropped(segment.id), !now->find(segment.id));
    for (const SegmentInfo& segment : now->segments) {
      ASSERT_TRUE(now->find(segment.id) == &segment && now->segment_at(segment.base) == &segment);
      ASSERT_TRUE(!segment.sealed() || now->after(segment).base == segment.end);
    }
  }
}

}  // namespace
}  // namespace walrus::metadata
