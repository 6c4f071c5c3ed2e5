// Copies and rollbacks of a cluster's disks, which share its bucket: S6 and B2. WALRUS_BUCKET_SEEDS=FIRST-LAST runs
// other seeds.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <string>
#include <vector>

#include "backup/format/choice.h"
#include "metadata/service/stored_view.h"
#include "metadata/state/backup/backup_notices.h"
#include "metadata/state/backup/lost_records.h"
#include "tests/sim/bucket_site.h"
#include "tests/sim/text_client.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;
using ::testing::Contains;
using ::testing::HasSubstr;

constexpr auto kWindow = 3s;
constexpr std::uint64_t kTieredRecords = 70;

void add_tiered(BucketSite& site, const std::string& topic) {
  site.order("REGISTER " + topic + " segment_entries=1 local.retention.ms=0");
  site.fill(topic, kTieredRecords);
  site.await_eviction(topic);
}

void outlive_window(BucketSite& site) {
  site.await_checkpoint();
  site.cluster.world().run_for(3 * kWindow);
}

Result<backup::CheckpointName> chosen(BucketSite& site, backup::Choice choice = {}) {
  object_store::BlockingBucket blocking(site.bucket);
  return backup::choose_checkpoint(object_store::BlockingBucket::run(backup::read_histories(blocking)).value(), choice);
}

/// A cluster and its copy, made from a snapshot at any moment, write, upload and evict at once. Then each runs alone
/// for longer than the window, and deletes a topic that the other keeps.
void run_fork(std::uint64_t seed) {
  BucketSite original(seed, seed % 2 == 0 ? 3 : 1, kWindow);
  io::Random& random = original.cluster.world().random();
  for (const char* topic : {"log", "keep0", "keep1"}) add_tiered(original, topic);
  original.await_checkpoint();
  original.start_writer("log");
  original.cluster.world().run_for(random.between(0ms, 1500ms));
  const backup::Timeline shared = original.timeline();
  const auto copy = original.snapshot();
  metadata::Version parted = 0;  // the logs may have entries that no view shows yet
  for (const NodeId node : copy->cluster.ids()) {
    parted = std::max(parted, metadata::read_stored_view(copy->cluster.disk(node), "/node/raft").value()->version());
  }

  original.cluster.world().run_for(random.chance(0.7) ? 0ms : random.between(0ms, 1500ms));
  copy->start();
  copy->start_writer("log");
  std::array sites{&original, copy.get()};
  original.bucket.fault_rate = random.chance(0.5) ? 0.05 : 0;
  // The copy begins with an election, so the original mostly waits for that.
  if (random.chance(0.7)) copy->cluster.world().run_until([&] { return copy->view()->version() > parted; }, 10s);
  for (std::uint64_t turns = random.below(200); turns > 0; --turns) {
    sites[random.below(2)]->cluster.world().run_for(random.between(1ms, 40ms));
  }
  original.bucket.fault_rate = 0;

  if (random.chance(0.5)) std::swap(sites[0], sites[1]);
  std::array<bool, 2> deleted{};
  for (const std::size_t i : {0U, 1U}) {
    // A cluster that has left no trace in the bucket is like a snapshot that was never started.
    const metadata::ViewPtr other = sites[1 - i]->view();
    deleted[i] = other->backup().state.has_fork() || other->backup().state.confirmed() > parted;
    sites[i]->await_checkpoint();
    if (deleted[i]) sites[i]->order(fmt::format("DELETE keep{}", 1 - i));
    outlive_window(*sites[i]);
    sites[i]->stop_writers();
  }
  ASSERT_TRUE(deleted[1]);
  ASSERT_NE(original.timeline(), copy->timeline()) << "S6";
  for (const std::size_t i : {0U, 1U}) {
    BucketSite& site = *sites[i];
    site.expect_sound_bucket();
    site.expect_written("log");
    site.expect_written(fmt::format("keep{}", i));
    EXPECT_EQ(site.view()->backup().state.has_fork(), site.timeline() != shared);
    BucketSite restored(site, chosen(site, {.timeline = site.timeline()}).value());
    restored.expect_numbered(fmt::format("keep{}", i), 0, kTieredRecords);
  }
  EXPECT_THAT(chosen(original).error().detail, HasSubstr("--timeline")) << "B2";
}

TEST(SimulatedFork, NeitherTheOriginalNorItsCopyLosesARecord) { for_each_bucket_seed(4, run_fork); }

TEST(SimulatedFork, ARollbackLeavesTheLaterCheckpointsRestorable) {
  BucketSite later(1, 3, kWindow);
  add_tiered(later, "before");
  later.await_checkpoint();
  const auto site = later.snapshot();
  add_tiered(later, "after");
  later.await_checkpoint();
  const backup::Timeline left = later.timeline();
  const auto objects = later.bucket.objects;

  site->start();
  site->await_checkpoint();
  EXPECT_THAT(metadata::bucket_notices(*site->view()),
              Contains(HasSubstr("has left timeline " + backup::timeline_name(left))));
  outlive_window(*site);
  for (const auto& [key, bytes] : objects) ASSERT_EQ(site->bucket.objects[key].view(), bytes.view()) << "S6: " << key;
  EXPECT_THAT(chosen(*site).error().detail, HasSubstr("--timeline")) << "B2";
  BucketSite(*site, chosen(*site, {.timeline = left}).value()).expect_numbered("after", 0, kTieredRecords);

  site->until([&] { return !site->bucket.objects.contains(backup::hold_key(left, site->timeline())); },
              "the hold ends");
  std::erase_if(site->bucket.objects,
                [&](const auto& each) { return each.first.contains(backup::timeline_name(left)); });
  site->until([&] { return metadata::bucket_notices(*site->view()).empty(); }, "the notice ends");
  site->expect_written("before");
  EXPECT_EQ(chosen(*site).value().timeline, site->timeline());
}

TEST(SimulatedFork, ARollbackEvictsNothingThatTheBucketHasLostSince) {
  BucketSite later(2, 1, kWindow);
  later.order("REGISTER t segment_entries=1");
  later.fill("t", kTieredRecords);
  later.await_checkpoint();
  later.await_checkpoint();
  later.order("ALTER t local.retention.ms=0");
  const auto site = later.snapshot();
  later.order("DELETE t");
  later.expect_swept();

  site->bucket.latency = 2s;  // the controller is faster than the first claim
  site->start();
  site->cluster.world().run_for(5s);
  site->bucket.latency = 10ms;
  site->await_eviction("t");
  site->await_checkpoint();
  site->expect_written("t");
}

TEST(SimulatedFork, ARollbackBeyondTheWindowNamesWhatIsGoneAndBacksUpTheRest) {
  BucketSite later(3, 1, kWindow);
  add_tiered(later, "gone");
  later.order("REGISTER t");
  later.fill("t", 5);
  const auto site = later.snapshot();
  later.order("DELETE gone");
  later.expect_swept();

  site->start();
  const std::int64_t started_ms = site->now_ms();
  site->until([&] { return !metadata::all_lost_records(*site->view()).empty(); }, "the loss is recorded");
  const metadata::Version recorded = site->view()->version();
  site->until([&] { return site->view()->backup().state.last_complete() > recorded; }, "a checkpoint");
  EXPECT_NE(site->timeline(), later.timeline());
  EXPECT_LT(site->view()->backup().state.recovery_point_ms(), started_ms);
  site->until([&] { return metadata::bucket_error(*site->view()).contains("segment"); }, "the loss shows");
  BucketSite(*site, site->kept_checkpoints().back()).expect_numbered("t", 0, 5);
}

TEST(SimulatedFork, AnOnlyCopyIsNotReplacedByAnUploadThatTheOtherWriterSweeps) {
  BucketSite lost(4, 1);
  lost.order("REGISTER t segment_entries=1");
  lost.fill("t", 40);
  lost.await_checkpoint();
  BucketSite original(lost, lost.kept_checkpoints().back());  // it copies the segments to its own timeline
  const auto copy = original.snapshot();
  copy->start();
  copy->await_checkpoint();
  // The original has lost the timeline, and stops before it has noticed.
  const auto uploads = [&] { return original.cluster.node(NodeId(1))->bucket_counters().uploaded_bytes.load(); };
  const std::uint64_t before = uploads();
  original.bucket.refuses = [](const auto& request) { return request.kind == object_store::Request::Kind::kList; };
  original.cluster.world().run_for(1s);
  original.bucket.refuses = {};
  ASSERT_GT(uploads(), before);
  outlive_window(*copy);
  outlive_window(*copy);
  original.await_checkpoint();
  original.expect_sound_bucket();
  original.expect_numbered("t", 0, 40);
}

TEST(SimulatedFork, WithoutAClaimNoCheckpointIsWrittenOrDeleted) {
  BucketSite site(9, 1, kWindow);
  outlive_window(site);
  site.bucket.refuses = [](const auto& request) { return request.key.contains("/claims/"); };
  site.cluster.world().run_for(500ms);
  const auto before = site.bucket.objects;
  site.cluster.world().run_for(3 * kWindow);
  EXPECT_TRUE(std::ranges::equal(std::views::keys(before), std::views::keys(site.bucket.objects))) << "S6";
  EXPECT_THAT(metadata::bucket_error(*site.view()), HasSubstr("simulated fault"));
}

void refuse_writes(BucketSite& site) {
  site.bucket.refuses = [](const auto& request) { return request.kind == object_store::Request::Kind::kPut; };
}

TEST(SimulatedFork, AFullBucketIsSweptAndItsUploadsAreEvicted) {
  BucketSite site(12, 3, 20s);
  for (const std::string topic : {"t", "gone"}) {
    site.order("REGISTER " + topic + " segment_entries=1");
    site.fill(topic, kTieredRecords);
  }
  site.await_checkpoint();
  const std::string gone =
      fmt::format("{}{}/", backup::data_of(site.timeline()), site.view()->find_partition("gone")->id);
  const auto has_gone = [&] {
    return std::ranges::any_of(site.bucket.objects, [&](const auto& each) { return each.first.starts_with(gone); });
  };
  site.order("DELETE gone");
  site.await_checkpoint();
  refuse_writes(site);
  ASSERT_TRUE(has_gone());
  site.order("ALTER t local.retention.ms=0");
  site.await_eviction("t");
  site.cluster.world().run_for(60s);
  EXPECT_TRUE(has_gone());
  EXPECT_THAT(metadata::bucket_notices(*site.view()), Contains(HasSubstr("--only-writer")));
  ask(site.cluster, NodeId(1), "CHECKPOINT wait=1000 only_writer=1");
  site.until([&] { return !has_gone(); }, "the sweep makes room");
  EXPECT_THAT(metadata::bucket_notices(*site.view()), Contains(HasSubstr("--bucket-keep-s")));
  site.expect_sound_bucket();
  site.bucket.refuses = {};
  site.await_checkpoint();
  EXPECT_THAT(metadata::bucket_notices(*site.view()), ::testing::IsEmpty());
  site.expect_written("t");
}

TEST(SimulatedFork, CheckpointsExpireWhileLaterOnesWaitForTheirUploadsInVain) {
  BucketSite site(12, 1, 300s);
  site.order("REGISTER t segment_entries=1");
  site.await_checkpoint();
  refuse_writes(site);
  site.fill("t", kTieredRecords);
  const std::uint64_t passed_ms = site.view()->backup().state.passed_ms();
  site.cluster.world().run_for(400s);
  EXPECT_GT(site.view()->backup().state.passed_ms(), passed_ms + 300'000);
}

TEST(SimulatedFork, AFullBucketIsNotSweptByOneWhoHasARivalThere) {
  BucketSite later(13, 1, 10s);
  later.order("REGISTER t segment_entries=1");
  later.fill("t", kTieredRecords);
  for (int i = 0; i < 3; ++i) later.await_checkpoint();
  const auto site = later.snapshot();
  later.await_checkpoint();
  refuse_writes(later);
  const auto before = later.bucket.objects;
  site->start();
  site->cluster.world().run_for(5s);
  site->order("ALTER t local.retention.ms=0");
  site->cluster.world().run_for(30s);
  EXPECT_TRUE(std::ranges::equal(std::views::keys(before), std::views::keys(site->bucket.objects))) << "S6";
  EXPECT_FALSE(site->view()->find_partition("t")->segments.front().evicted) << "S6";
}

TEST(SimulatedFork, ACopyWithAShortWindowWaitsUntilTheRunningOriginalHasLooked) {
  BucketSite original(14, 1, 72h, 1h);
  original.order("REGISTER t segment_entries=1 local.retention.ms=0");
  original.fill("t", kTieredRecords);
  original.await_eviction("t");
  ASSERT_EQ(original.request_checkpoint(NodeId(1), 60s), "OK");
  const auto copy = original.snapshot(0s, 1s);
  copy->start();
  copy->await_checkpoint();
  copy->order("DELETE t");
  const NodeId node(1);
  for (int second = 0; second < 100; ++second) {
    for (BucketSite* site : {copy.get(), &original}) site->cluster.world().run_for(1s);
    if (second != 10) continue;
    copy->cluster.cut_power(node, io::CrashModel::kLoseUnsynced);  // another start does not shorten the wait
    copy->cluster.restart(node);
  }
  EXPECT_TRUE(original.view()->backup().state.has_fork());
  copy->cluster.world().run_for(120s);
  original.expect_sound_bucket();
  original.expect_written("t");
}

TEST(SimulatedFork, ARequestedCheckpointHasWhatTheBucketHadLostUploadedAgain) {
  BucketSite site(15, 1, 72h, 1h);
  site.order("REGISTER t segment_entries=2");
  site.fill("t", 5);
  ASSERT_EQ(site.request_checkpoint(NodeId(1), 60s), "OK");
  ASSERT_GT(std::erase_if(site.bucket.objects, [](const auto& each) { return each.first.ends_with(".1"); }), 0U);
  ASSERT_EQ(site.request_checkpoint(NodeId(1), 60s), "OK");
  BucketSite(site, site.kept_checkpoints().back()).expect_numbered("t", 0, 5);
}

TEST(SimulatedFork, NoUploadIsEvictedBeforeALaterClaim) {
  BucketSite site(10, 1, kWindow);
  site.bucket.refuses = [](const auto& request) { return request.key.contains("/data/"); };
  site.order("REGISTER t segment_entries=1 local.retention.ms=0");
  site.fill("t", 3 * kTieredRecords);
  site.bucket.refuses = {};
  site.bucket.latency = 100ms;
  for (std::uint64_t evicted = 0, polls = 0; evicted < 2 * kTieredRecords; ++polls) {
    ASSERT_LT(polls, 6'000U);
    site.cluster.world().run_for(20ms);
    const metadata::ViewPtr view = site.view();
    evicted = 0;
    for (const metadata::SegmentInfo& segment : view->find_partition("t")->segments) {
      ASSERT_TRUE(!segment.evicted || segment.upload->recorded() < view->backup().state.confirmed()) << "S6";
      evicted += segment.evicted ? 1 : 0;
    }
  }
}

TEST(SimulatedFork, ANodeThatIsCutOffDoesNotTakeItsOwnClusterForARival) {
  BucketSite site(11, 3, kWindow);
  site.await_checkpoint();
  const backup::Timeline timeline = site.timeline();
  site.cluster.network().isolate(NodeId(1));
  site.cluster.world().run_for(30s);
  site.await_checkpoint();
  site.cluster.network().heal_all();
  site.until([&] { return site.view()->is_up(NodeId(1)); }, "the node is back");
  outlive_window(site);
  EXPECT_EQ(site.timeline(), timeline) << "S6";
}

TEST(SimulatedFork, ACheckpointOfAVersionWithoutClaimsShowsAnotherWriter) {
  BucketSite site(5, 1, kWindow);
  site.await_checkpoint();
  backup::CheckpointName foreign = site.kept_checkpoints().back();
  foreign.passed_ms += 60'000;
  site.bucket.objects[foreign.key()];
  site.until([&] { return site.timeline() != foreign.timeline; }, "it leaves the timeline");
  outlive_window(site);
  EXPECT_TRUE(site.bucket.objects.contains(foreign.key()));
}

TEST(SimulatedFork, AHoldIsShownAndKeepsCheckpointsUntilItIsDeleted) {
  BucketSite site(6, 1, kWindow);
  site.await_checkpoint();
  const std::string hold = backup::holds_of(site.timeline()) + "snapshot";
  const std::string first = site.kept_checkpoints().front().key();
  site.bucket.objects[hold];
  outlive_window(site);
  EXPECT_THAT(metadata::bucket_notices(*site.view()), Contains(HasSubstr(hold)));
  EXPECT_TRUE(site.bucket.objects.erase(hold) == 1 && site.bucket.objects.contains(first));
  site.until([&] { return !site.bucket.objects.contains(first) && metadata::bucket_notices(*site.view()).empty(); },
             "the sweep goes on");
}

TEST(SimulatedFork, CrashesAtEveryStepOfAClaimAndLateWritesAreNoFork) {
  BucketSite site(7, 3, 1s);
  site.await_checkpoint();
  const backup::Timeline timeline = site.timeline();
  io::SimWorld& world = site.cluster.world();
  site.bucket.fault_rate = 0.1;
  for (int step = 0; step < 20; ++step) {
    const std::uint64_t number = site.view()->backup().state.claim().number();
    ASSERT_TRUE(world.run_until([&] { return site.view()->backup().state.claim().number() > number; }, 120s));
    world.run_for(step * 3ms);
    const std::vector<NodeId> victims = step % 4 == 0 ? site.cluster.up() : std::vector{NodeId(1)};
    for (const NodeId node : victims) site.cluster.cut_power(node, io::CrashModel::kLoseUnsynced);
    if (step % 4 == 1) site.await_checkpoint();  // by another node
    for (const NodeId node : victims) site.cluster.restart(node);
  }
  site.await_checkpoint();
  EXPECT_EQ(site.timeline(), timeline);
}

TEST(SimulatedFork, ARequestedCheckpointHasAllThatWasAcknowledgedWhileAnotherWasInFlight) {
  BucketSite site(8, 3, 1h);
  site.order("REGISTER t");
  site.fill("t", 1);
  site.bucket.latency = 200ms;
  site.until([&] { return site.view()->backup().state.in_flight() != 0; }, "a checkpoint begins");
  site.fill("t", 4);
  ASSERT_EQ(site.request_checkpoint(NodeId(3), 60s), "OK");
  BucketSite(site, site.kept_checkpoints().back()).expect_numbered("t", 0, 4);
  EXPECT_THAT(site.request_checkpoint(NodeId(2), 100ms), HasSubstr("not complete yet"));
  site.bucket.down = true;
  EXPECT_THAT(site.request_checkpoint(NodeId(2), 60s),
              ::testing::AllOf(HasSubstr("no checkpoint can be taken"), HasSubstr("simulated fault")));
}

}  // namespace
}  // namespace walrus::sim
