// Backup, restore and tiering in simulated clusters. WALRUS_BUCKET_SEEDS=FIRST-LAST runs other seeds under faults.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "backup/format/upload_index.h"
#include "metadata/state/partitions/leader_epochs.h"
#include "tests/sim/bucket_site.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/text_client.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

std::size_t count_objects(const BucketSite& site, std::string_view part) {
  return static_cast<std::size_t>(
      std::ranges::count_if(site.bucket.objects, [&](const auto& object) { return object.first.contains(part); }));
}

void run_bucket_chaos(std::uint64_t seed) {
  BucketSite site(seed, 3, 4s);
  site.start_clients();
  site.await_checkpoint();
  const backup::Timeline timeline = site.timeline();
  std::vector<Fault> faults = draw_faults(seed, 3, 20s);
  std::erase_if(faults, [](const Fault& fault) { return fault.kind == FaultKind::kClockJump; });  // B1 compares times
  Nemesis nemesis(site.cluster, faults, [](const std::string&) {});
  site.cluster.network().set_observer([&](const io::SimSent& sent) { nemesis.on_sent(sent); });
  site.bucket.fault_rate = 0.02;
  std::uint64_t restored_up_to = 0;
  for (int step = 0; step < 6; ++step) {
    site.bucket.down = step < 5 && site.cluster.world().random().chance(0.1);
    if (step == 5) nemesis.heal();
    step < 5 ? nemesis.run_for(4s) : void(site.await_checkpoint());
    site.expect_sound_bucket();
    for (const backup::CheckpointName& name : site.kept_checkpoints()) {
      if (name.version <= restored_up_to) continue;
      SCOPED_TRACE(name.key());
      restored_up_to = name.version;
      BucketSite restored(site, name);
      site.expect_cut(restored, restored.recovery_point_ms);
    }
  }
  site.cluster.network().set_observer({});
  site.bucket.fault_rate = 0;
  site.stop_clients();
  site.await_eviction("log");
  site.expect_swept();
  site.expect_cut(site, site.now_ms());
  EXPECT_EQ(site.timeline(), timeline) << "S6";
}

TEST(SimulatedBucket, EveryCheckpointRestoresAConsistentCutUnderFaultsOfNodesAndBucket) {
  for_each_bucket_seed(1, run_bucket_chaos);
}

TEST(SimulatedBucket, TopicsComeBackOnlineWithTheirUnfinishedTransactions) {
  BucketSite site(2, 1, 1h);
  site.start_clients();
  site.cluster.world().run_for(6s);
  const std::int64_t since_ms = site.now_ms();
  const std::int64_t at_ms = site.await_checkpoint();
  site.stop_clients();
  for (const std::string topic : {"log", "table", "debit", "credit"}) {
    ASSERT_EQ(site.restore_topic(topic, at_ms, topic + "2"), "OK");
  }
  EXPECT_GT(site.view()->transactions().ids.size, 2U) << "no transaction was unfinished";
  site.expect_cut(site, since_ms, "2");
  EXPECT_THAT(site.restore_topic("table", at_ms), ::testing::HasSubstr("compacted"));
  EXPECT_THAT(site.restore_topic("log", at_ms, "table"), ::testing::HasSubstr("exists"));

  const std::int64_t before_trim = site.await_checkpoint();
  site.order("TRIM debit 1000000");
  ASSERT_EQ(site.restore_topic("debit", before_trim), "OK");
  site.expect_cut(site, before_trim);

  // The cleaner reads its input from the bucket.
  site.fill("table2", site.scan("table2").end + 20);
  site.until([&] { return !site.view()->find_partition("table2")->segments.front().evicted; }, "a pass");
  site.expect_cut(site, since_ms, "2");
}

TEST(SimulatedBucket, WhatWasRestoredOutlivesTheCheckpointsThatLackIt) {
  BucketSite site(3, 1);
  for (const std::string topic : {"deleted", "trimmed"}) {
    site.order("REGISTER " + topic + " segment_entries=2");
    site.fill(topic, 71);
  }
  const std::int64_t at_ms = site.await_checkpoint();
  site.order("DELETE deleted");
  site.order("TRIM trimmed 68");
  site.order("STATE trimmed");
  site.fill("trimmed", 80);
  site.cluster.world().run_for(4s);
  ASSERT_EQ(site.restore_topic("deleted", at_ms), "OK");
  ASSERT_EQ(site.restore_topic("trimmed", at_ms), "OK");
  EXPECT_THAT(ask(site.cluster, NodeId(1), "STATE trimmed"), ::testing::HasSubstr("{\"segment_id\":0,"));
  site.fill("deleted", 80);
  site.expect_swept();
  site.expect_numbered("deleted", 0, 80);
  site.expect_numbered("trimmed", 0, 80);
  EXPECT_THAT(site.restore_topic("deleted", at_ms, "late"), ::testing::HasSubstr("the oldest is of"));
}

TEST(SimulatedBucket, ARestoredClusterLeavesTheOldTimelineAloneAndThenNeedsItNoMore) {
  BucketSite old(4, 1, 2s);
  old.order("REGISTER t segment_entries=10");
  old.fill("t", 25);
  old.await_checkpoint();
  const backup::CheckpointName name = old.kept_checkpoints().back();
  const std::string timeline = backup::timeline_name(name.timeline);
  BucketSite restored(old, name);
  const auto hold = *restored.bucket.objects.lower_bound(backup::holds_of(name.timeline));
  ASSERT_EQ(count_objects(restored, "/holds/"), 1U);
  restored.until([&] { return count_objects(restored, "/holds/") == 0; }, "the hold ends");
  EXPECT_EQ(count_objects(restored, timeline), old.bucket.objects.size()) << "S3";
  for (const auto& [key, bytes] : old.bucket.objects) {
    EXPECT_EQ(restored.bucket.objects[key].view(), bytes.view()) << "S3";
  }
  std::erase_if(restored.bucket.objects, [&](const auto& object) { return object.first.contains(timeline); });
  restored.expect_numbered("t", 0, 25);
  restored.fill("t", 40);
  const metadata::ViewPtr view = restored.cluster.node(NodeId(1))->view();
  EXPECT_EQ(metadata::epoch_end(*view, *view->find_partition("t"), SegmentId(3)), Offset(25))
      << "an epoch of the old cluster ends at the cut";
  restored.expect_sound_bucket();

  old.bucket.objects.insert(hold);
  const auto held = old.bucket.objects;
  ASSERT_GT(count_objects(old, "/data/"), 0U);
  old.order("DELETE t");
  old.cluster.world().run_for(10s);
  for (const auto& [key, bytes] : held) {
    EXPECT_TRUE(!key.contains("/data/") || old.bucket.objects.contains(key)) << "S2: " << key;
  }
}

TEST(SimulatedBucket, ATopicThatIsDeletedWhileItsUploaderDiesLeavesOnlyForeignObjects) {
  BucketSite site(5, 3, 2s);
  site.await_checkpoint();
  site.order("REGISTER t segment_entries=2");
  site.bucket.latency = 300ms;
  site.fill("t", 9);
  site.until([&] { return count_objects(site, "/data/") > 0; }, "an upload begins");
  ASSERT_FALSE(site.view()->find_partition("t")->segments.front().fully_uploaded());
  site.order("DELETE t");
  site.cluster.kill_process(NodeId(1));
  site.bucket.latency = 10ms;
  site.bucket.objects[backup::data_of(site.view()->backup().state.timeline()) + "notes.txt"];
  site.expect_swept();
  EXPECT_EQ(count_objects(site, "/data/"), 1U);
}

TEST(SimulatedBucket, AFailedUploadHasAReasonAlsoIfItsErrorHasNoDetail) {
  BucketSite site(6, 1, 1h);
  site.order("REGISTER t segment_entries=1");
  site.await_checkpoint();
  site.bucket.fault_detail.clear();
  site.bucket.refuses = [](const object_store::Request& request) { return request.key.contains("/data/"); };
  site.fill("t", 2);
  site.until([&] { return metadata::bucket_error(*site.view()).contains("upload of shard"); }, "the error shows");
  EXPECT_THAT(metadata::bucket_error(*site.view()),
              ::testing::EndsWith("segment 0: " + std::string(error_text(ErrorCode::kUnavailable))));
}

TEST(SimulatedBucket, NoWriteWaitsForABucketThatIsDownOrSlow) {
  BucketSite site(6, 1);
  site.order("REGISTER t segment_entries=1 local.retention.ms=0");
  site.await_checkpoint();
  site.bucket.down = true;
  const std::int64_t began_ms = site.now_ms();
  site.fill("t", 80);
  const std::int64_t usual_ms = site.now_ms() - began_ms;
  site.until([&] { return metadata::bucket_error(*site.view()).contains("simulated fault"); }, "the error shows");
  EXPECT_FALSE(site.view()->find_partition("t")->segments.front().evicted);
  site.bucket.down = false;
  site.bucket.latency = 3s;
  site.until([&] { return count_objects(site, "/data/") > 0; }, "the backlog is being uploaded");
  const std::int64_t again_ms = site.now_ms();
  site.fill("t", 120);
  EXPECT_LE(site.now_ms() - again_ms, usual_ms);
  site.bucket.latency = 10ms;
  site.await_eviction("t");
  site.until([&] { return metadata::bucket_error(*site.view()).empty(); }, "the error ends");

  site.bucket.down = true;
  EXPECT_THAT(ask(site.cluster, NodeId(1), "FETCH t 0"), ::testing::StartsWith("ERR timed out: not carried out"));
  EXPECT_THAT(ask(site.cluster, NodeId(1), "GET t"), ::testing::StartsWith("ERR timed out: not carried out"));
  site.bucket.down = false;
  site.expect_numbered("t", 0, 120);
  EXPECT_EQ(ask(site.cluster, NodeId(1), "GET t"), "OK0");
}

TEST(SimulatedBucket, ABlockLargerThanTheCacheNeitherWaitsForOtherReadersNorDelaysThem) {
  BucketSite site(7, 1);
  std::vector<std::string> topics = {"before", "large", "after"};
  for (const std::string& topic : topics) {
    site.order("REGISTER " + topic + " segment_entries=1 local.retention.ms=0");
    site.fill(topic, 1, topic == "large" ? 2 * kSimCacheBytes : 100);
    site.await_eviction(topic);
  }
  site.bucket.latency = 50ms;
  const auto alive = std::make_shared<int>();
  std::size_t batches = 0;
  // The first round starts the downloads, which then stay in the cache for the second.
  for (const std::size_t expected : {std::size_t{0}, topics.size()}) {
    for (const std::string& topic : topics) {
      site.cluster.node(NodeId(1))->reader().read(
          {{topic, Offset(), limits::kMiB}}, {.max_bytes = limits::kMiB, .skips_cold = true}, alive,
          [&](const auto& parts) { batches += parts.front().value().batches.size(); });
      site.cluster.world().run_for(300ms);
    }
    EXPECT_EQ(batches, expected);
    std::ranges::reverse(topics);
  }
}

TEST(SimulatedBucket, FiftyColdPartitionsAdvanceInASmallCacheAndDoNotDelayAHotOne) {
  BucketSite old(7, 1);
  std::vector<broker::PartitionReader::PartitionRead> reads;
  old.order("REGISTER cold partitions=50");
  for (std::uint32_t i = 0; i < 50; ++i) {
    reads.push_back({metadata::partition_name("cold", i), Offset(), limits::kMiB});
    old.fill(reads.back().partition, 1, kSimCacheBytes / 8);
  }
  old.await_checkpoint();
  BucketSite site(old, old.kept_checkpoints().back());
  site.bucket.latency = 600ms;
  site.order("REGISTER hot");
  reads.push_back({"hot", Offset(), limits::kMiB});
  const auto alive = std::make_shared<int>();
  SimNode& node = *site.cluster.node(NodeId(1));
  for (std::uint64_t fetches = 1;
       std::ranges::count(reads, Offset(), &broker::PartitionReader::PartitionRead::from) > 0; ++fetches) {
    ASSERT_LT(fetches, 100U);
    site.fill("hot", fetches);
    node.reader().read(reads, {.max_bytes = limits::kMiB, .max_wait = 100ms, .skips_cold = true}, alive,
                       [&](const auto& parts) {
                         for (std::size_t i = 0; i < parts.size(); ++i) {
                           reads[i].from += parts[i].value().batches.size();
                         }
                       });
    site.cluster.world().run_for(50ms);
    ASSERT_EQ(reads.back().from, Offset(fetches)) << "S5";
    site.cluster.world().run_for(450ms);
    EXPECT_LE(node.bucket_counters().cache_bytes, kSimCacheBytes) << "S5";
  }
}

TEST(SimulatedBucket, ALostObjectIsUploadedAgainAndSmallTailsAreMerged) {
  BucketSite site(8, 1, 1s);
  site.order("REGISTER t");
  for (std::uint64_t end = 1; end <= 12; ++end) {
    site.fill("t", end);
    site.await_checkpoint();
  }
  site.expect_swept();
  EXPECT_LE(count_objects(site, "/data/"), 4U);
  site.bucket.objects.erase(backup::Extent::index_of(*site.view()->find_partition("t")->last().upload).key);
  site.cluster.world().run_for(3s);
  site.await_checkpoint();
  BucketSite(site, site.kept_checkpoints().back()).expect_numbered("t", 0, 12);
}

TEST(SimulatedBucket, APartitionWithoutItsNodeDoesNotStopTheBackupOfOthers) {
  BucketSite site(9, 3, 1s);
  site.order("REGISTER lone replicas=1");
  site.order("REGISTER t");
  site.fill("lone", 3);
  site.await_checkpoint();
  site.cluster.kill_process(leader_of(site.cluster, "lone"));
  site.fill("t", 5);
  site.cluster.world().run_for(20s);
  EXPECT_TRUE(site.kept_checkpoints().front().complete);
  EXPECT_FALSE(site.kept_checkpoints().back().complete);
  EXPECT_THAT(metadata::bucket_error(*site.view()), ::testing::HasSubstr("1 partitions"));
  BucketSite restored(site, site.kept_checkpoints().back());
  restored.expect_numbered("t", 0, 5);
  restored.expect_numbered("lone", 0, 3);
}

TEST(SimulatedBucket, APartitionWithoutItsNodeDoesNotHoldUpTheDeletionOfAnotherTopic) {
  BucketSite site(9, 3, 60s);
  site.order("REGISTER lone replicas=1");
  site.order("REGISTER t");
  site.fill("lone", 3);
  site.await_checkpoint();
  site.cluster.kill_process(leader_of(site.cluster, "lone"));
  site.fill("t", 5);
  site.order("DELETE t");
  ASSERT_FALSE(site.kept_checkpoints().back().complete);
  EXPECT_EQ(site.restore_topic("t", 0), "OK");
  EXPECT_EQ(site.restore_topic("lone", site.now_ms(), "copy"), "OK partial");
  site.expect_numbered("t", 0, 5);
}

TEST(SimulatedBucket, TheDeletionOfATopicWaitsForItsPartitionWithoutANode) {
  BucketSite site(9, 3, 60s, 1h);
  site.order("REGISTER t partitions=3 replicas=1");
  const std::vector<std::string> partitions = {"t", "t#1", "t#2"};
  for (const std::string& partition : partitions) site.fill(partition, 5);
  site.cluster.kill_process(NodeId(3));
  site.until([&] { return !site.view()->is_up(NodeId(3)); }, "the node counts as down");
  EXPECT_THAT(ask(site.cluster, NodeId(1), "PREVIEW DELETE t"), ::testing::HasSubstr("A partition is unavailable"));
  EXPECT_THAT(ask(site.cluster, NodeId(1), "DELETE t"), ::testing::HasSubstr("is unavailable"));
  site.order("DELETE t no-backup");
  ASSERT_THAT(site.restore_topic("t", 0), ::testing::StartsWith("OK"));
  std::uint64_t restored = 0;
  for (const std::string& partition : partitions) restored += site.scan(partition).values.size();
  EXPECT_EQ(restored, 10U);
}

TEST(SimulatedBucket, AWriteInFlightWhenItsTopicIsDeletedComesBack) {
  BucketSite site(9, 3, 60s, 1h);
  std::string topic;  // without a replica on node 1, which takes the checkpoints
  for (int i = 0; i < 20 && (topic.empty() || site.view()->find_partition(topic)->last().has_replica(NodeId(1))); ++i) {
    topic = "t" + std::to_string(i);
    site.order("REGISTER " + topic + " replicas=2");
  }
  ASSERT_FALSE(site.view()->find_partition(topic)->last().has_replica(NodeId(1)));
  site.fill(topic, 5);
  const NodeId leader = leader_of(site.cluster, topic);
  site.cluster.network().set_delays(NodeId(leader == NodeId(2) ? 3 : 2), leader, 800ms, 800ms);
  const auto write = submit(site.cluster, leader, "PUT " + topic + " last");
  site.cluster.world().run_for(10ms);
  ASSERT_FALSE(write->text);
  site.order("DELETE " + topic);
  site.cluster.world().run_for(2s);
  ASSERT_EQ(write->text, "OK");
  ASSERT_EQ(site.restore_topic(topic, 0), "OK");
  EXPECT_EQ(site.scan(topic).end, 6U);
}

}  // namespace

}  // namespace walrus::sim
