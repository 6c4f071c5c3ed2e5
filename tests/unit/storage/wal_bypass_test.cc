// Large batches that bypass the WAL. Power cuts at every point: crash_points_test.cc.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <utility>

#include "storage/inspect.h"
#include "storage/layout.h"
#include "storage/offline_reader.h"
#include "tests/unit/storage/sim_store.h"

namespace walrus::storage::test {
namespace {

class WalBypassTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(store_.open()); }

  void write(const std::string& value, SegmentKey key = kFirst) {
    ASSERT_TRUE(append(store_.segment(key), {value}));
    ASSERT_TRUE(store_.wait_durable(store_.segment(key)));
  }
  void cut_power() {
    store_.crash(io::CrashModel::kLoseUnsynced);
    ASSERT_TRUE(store_.open());
    EXPECT_EQ(store_.report.damage, Strings{});
  }

  SimStore store_{1, small_runs()};
  const std::string path_ = layout::segment_log(kNode, kFirst);
};

TEST(WalBypass, BulkIsWrittenOnceWithTheDefaultOptions) {
  SimStore store(1, EngineOptions());
  ASSERT_TRUE(store.open());
  store.finish_writes();
  std::uint64_t written = 0;
  store.disk->set_hook([&](const auto& event) { written += event.operation == Operation::kWrite ? event.size : 0; });
  for (int i = 0; i < 60; ++i) {
    ASSERT_TRUE(append(store.segment(), {std::string(600'000, 'x')}));
    if (i % 3 == 0) ASSERT_TRUE(store.wait_durable(store.segment()));
  }
  ASSERT_TRUE(store.wait_durable(store.segment()));
  EXPECT_LT(written, store.segment().bytes() * 12 / 10);
  store.disk->set_hook({});

  store.crash(io::CrashModel::kKeepRandomSectors);
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.segment().end(), Offset(60));
}

TEST(WalBypass, LargeGroupsOfSmallBatchesAreWrittenTwiceAndWithoutZerosBeforeThem) {
  constexpr std::uint64_t kBytesPerSecond = 10'000'000;
  SimStore store(1, EngineOptions());
  ASSERT_TRUE(store.open());
  store.finish_writes();
  store.disk->set_bandwidth(kBytesPerSecond);
  const io::TimePoint began = store.world.now();
  for (std::size_t i = 0; i < 10'000; ++i) {
    ASSERT_TRUE(append(store.segment(), {filler(i)}));
    if (i % 100 == 99) ASSERT_TRUE(store.wait_durable(store.segment()));
  }
  const double transferred = std::chrono::duration<double>(store.world.now() - began).count() * kBytesPerSecond;
  EXPECT_LT(transferred, 2.2 * static_cast<double>(store.segment().bytes()));

  store.crash(io::CrashModel::kLoseUnsynced);
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.report.damage, Strings{});
  EXPECT_EQ(store.segment().end(), Offset(10'000));
}

TEST(WalBypass, ACopyOfSmallBatchesIsWrittenOnceAndHeldToTheDisksPace) {
  SimStore store(1, EngineOptions());
  ASSERT_TRUE(store.open());
  Segment& copy = store.segment();
  copy.set_copied_by(io::DiskClass::kRepair);
  constexpr std::uint64_t kBatches = 3'000;
  for (std::uint64_t i = 0; i < kBatches; ++i) ASSERT_TRUE(append(copy, {filler(i)}));
  bool caught_up = false;
  copy.when_caught_up(0, [&] { caught_up = true; });
  EXPECT_FALSE(caught_up);
  ASSERT_TRUE(store.world.run_until([&] { return caught_up; }, 10s));
  EXPECT_EQ(copy.durable_end(), Offset(kBatches));

  store.crash(io::CrashModel::kLoseUnsynced);
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.report.batches_replayed, 0u);
  EXPECT_EQ(store.values(store.segment()).size(), kBatches);
}

TEST_F(WalBypassTest, ACopyThatFailsOrIsRemovedIsNotWaitedFor) {
  int ended = 0;
  for (const SegmentKey key : {kFirst, kSecond}) {
    store_.segment(key).set_copied_by(io::DiskClass::kCleaning);
    ASSERT_TRUE(append(store_.segment(key), {filler(0)}));
    store_.segment(key).when_caught_up(0, [&] { ++ended; });
  }
  store_.disk->fail_nth(Operation::kSync, 1, path_);
  ASSERT_TRUE(store_.store->remove(kSecond));
  store_.finish_writes();
  EXPECT_EQ(ended, 2);
}

/// Twelve partitions with twelve batches of 16 KB in flight each, on a disk that takes 30 ms or more for anything.
TEST(WalBypass, SmallBatchesOnASaturatedDiskMakeRunsThatSurviveAPowerCut) {
  const std::uint64_t seed = fresh_seed();
  SCOPED_TRACE(seed);
  SimStore store(seed, {.max_unwritten_bytes = 256 * limits::kKiB});
  ASSERT_TRUE(store.open());
  store.disk->set_latency(30ms, 50ms);
  std::size_t runs = 0;
  store.disk->set_hook(
      [&](const auto& event) { runs += event.operation == Operation::kSync && event.path.ends_with(".log"); });
  const auto value = [](Offset offset) { return std::string(16'000, 'x') + std::to_string(offset.value()); };
  std::map<SegmentKey, Offset> acknowledged;
  const std::size_t crash_after = 13 + seed % 12;
  for (const auto end = store.world.now() + 2s; runs < crash_after && store.world.now() < end;
       store.world.run_for(1ms)) {
    for (std::uint64_t topic = 1; topic <= 12; ++topic) {
      Segment& segment = store.segment(key_of(topic));
      acknowledged[segment.key()] = segment.durable_end();
      while (segment.end() - segment.durable_end() < 12) ASSERT_TRUE(append(segment, {value(segment.end())}));
    }
  }
  ASSERT_GE(runs, crash_after) << "nothing else syncs a segment this soon";
  store.disk->set_hook({});
  store.crash(io::CrashModel::kKeepRandomSectors);
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.report.damage, Strings{});
  for (const auto& [key, end] : acknowledged) {
    const Strings values = store.values(store.segment(key));
    ASSERT_GE(values.size(), end.value());
    for (std::size_t i = 0; i < values.size(); ++i) ASSERT_TRUE(values[i] == value(Offset(i))) << i;
  }
}

TEST_F(WalBypassTest, OnlyTheSmallBatchesAreInTheLog) {
  for (const std::string& value : Strings{"a", filler(0), "b", filler(1)}) write(value);
  cut_power();
  EXPECT_EQ(store_.report.batches_replayed, 2u);
  EXPECT_EQ(store_.values(store_.segment()), (Strings{"a", filler(0), "b", filler(1)}));
}

TEST_F(WalBypassTest, NothingBypassesUntilItIsEnabled) {
  ASSERT_TRUE(store_.close());
  store_.loop = &store_.world.make_loop("shard");
  store_.store = *open_shard_store(*store_.disk, *store_.loop, {.directory = kNode, .engine = store_.engine});
  write(filler(0));
  cut_power();
  EXPECT_EQ(store_.report.batches_replayed, 1u);
}

TEST_F(WalBypassTest, ASmallBatchWaitsOnlyForARunOfItsOwnSegment) {
  ASSERT_TRUE(append(store_.segment(), {filler(0)}));
  ASSERT_TRUE(append(store_.segment(), {"behind"}));
  write("beside", kSecond);
  EXPECT_EQ(store_.segment().durable_end(), Offset(0));
  EXPECT_TRUE(store_.wait_durable(store_.segment()));
}

TEST_F(WalBypassTest, DamageInAnAcknowledgedRunIsNoTornEnd) {
  write(filler(0));
  store_.kill();
  store_.disk->flip_bits(path_, 1000);
  ASSERT_TRUE(store_.open());
  EXPECT_EQ(store_.report.torn_bytes_cut, 0u);
  EXPECT_TRUE(store_.segment().damaged());
}

TEST_F(WalBypassTest, AnInspectionExpectsATornEndAfterAReferenceButNotAfterATruncation) {
  for (const SegmentKey key : {kFirst, kSecond}) {
    write(filler(0), key);
    write(filler(1), key);
  }
  bool truncated = false;
  store_.segment(kSecond).truncate(Offset(1), [&](const Status& status) { truncated = status.has_value(); });
  ASSERT_TRUE(store_.world.run_until([&] { return truncated; }, 10s));
  for (const SegmentKey key : {kFirst, kSecond}) write("small", key);
  store_.kill();
  for (const auto& [key, runs] : {std::pair{kFirst, 2U}, {kSecond, 1U}}) {
    const std::string path = layout::segment_log(kNode, key);
    const auto file = store_.disk->open(path, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr);
    const std::string end = make_batch(Offset(runs), {"small"}) + "half a batch";
    ASSERT_TRUE((*file)->write(runs * make_batch(Offset(), {filler(0)}).size(), end));
  }
  const Inspection found = inspect(*store_.disk, kNode, {.verify = true}).value();
  EXPECT_EQ(found.segments.at(0).damage, Strings{});
  EXPECT_EQ(found.segments.at(1).damage.size(), 1u);
}

TEST_F(WalBypassTest, AFileThatLacksAnAcknowledgedRunIsDamaged) {
  write(filler(0));
  const std::uint64_t first_end = store_.segment().bytes();
  write(filler(1));
  store_.kill();
  ASSERT_TRUE((*store_.disk->open(path_, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr))->truncate(first_end));
  ASSERT_TRUE(store_.open());
  EXPECT_TRUE(store_.segment().damaged());
}

TEST_F(WalBypassTest, ARunWhoseSyncHasFailedIsWrittenAgainByRecovery) {
  write(filler(0));
  store_.disk->fail_nth(Operation::kSync, 1, ".log");
  ASSERT_TRUE(append(store_.segment(), {filler(1)}));
  EXPECT_FALSE(store_.wait_durable(store_.segment()));
  EXPECT_EQ(store_.segment().durable_end(), Offset(1));
  store_.kill();
  ASSERT_TRUE(store_.open());
  write(filler(2));
  cut_power();
  EXPECT_EQ(store_.values(store_.segment()), (Strings{filler(0), filler(1), filler(2)}));
}

TEST_F(WalBypassTest, ARunThatFindsNoSpaceGoesThroughTheLog) {
  write(filler(0));
  store_.disk->fail_nth(Operation::kWrite, 1, ".log", 1000, ErrorCode::kDiskFull);
  write(filler(1));
  store_.disk->clear_faults();
  cut_power();
  EXPECT_EQ(store_.report.batches_replayed, 1u);
  EXPECT_EQ(store_.values(store_.segment()), (Strings{filler(0), filler(1)}));
}

TEST_F(WalBypassTest, AReplicaThatIsFilledAgainSurvivesTheReplayOfItsRemoval) {
  write(filler(0));
  ASSERT_TRUE(store_.store->discard(kFirst));
  write(filler(1));
  cut_power();
  EXPECT_EQ(store_.values(store_.segment()), Strings{filler(1)});
}

TEST_F(WalBypassTest, RunsDoNotKeepTheFilesOfTheLog) {
  for (std::size_t i = 0; i < 600; ++i) {
    ASSERT_TRUE(append(store_.segment(), {filler(i)}));
    store_.world.run_for(std::chrono::microseconds(i % 20 * 100));
    if (i % 3 == 0) store_.segment().promise(Epoch(1), [](const Status&) {});  // at each stage of a run
  }
  store_.world.run_for(2 * limits::kWalQuietDelay);
  cut_power();
  EXPECT_LE(store_.report.log_files, 2u);
  EXPECT_EQ(store_.segment().end(), Offset(600));
}

TEST(WalBypass, HeldBatchesAreBounded) {
  SimStore store(1, small_runs());
  store.engine.max_unwritten_stalled_bytes = 20'000;
  ASSERT_TRUE(store.open());
  for (std::size_t i = 0; i < 10; ++i) ASSERT_TRUE(append(store.segment(), {filler(i)}));
  EXPECT_EQ(append(store.segment(), {filler(10)}).error().code, ErrorCode::kOverloaded);
  EXPECT_FALSE(store.store->writable());
  bool writable = false;
  store.store->when_writable([&] { writable = true; });
  EXPECT_TRUE(store.world.run_until([&] { return writable; }, 1s));
}

Strings read_offline(io::Disk& disk) {
  Strings values;
  auto reader = OfflineReader::open(disk, kNode);
  if (reader->segments().empty()) return values;
  EXPECT_TRUE(reader->read(kFirst, [&](const SharedBytes& batch) {
    values.emplace_back((*BatchReader(batch.view()).next())->value);
    return Status();
  }));
  return values;
}

/// One fault, then a crash. The tools for a stopped node and the next start find all that was acknowledged.
void run_with_a_fault(std::uint64_t seed) {
  io::Random random(seed);
  SimStore store(seed, small_runs());
  ASSERT_TRUE(store.open());
  const std::array operations{Operation::kWrite, Operation::kSync, Operation::kSyncDirectory, Operation::kCreate};
  store.disk->fail_nth(operations[random.below(4)], 1 + random.below(random.chance(0.5) ? 4 : 60), {}, 1,
                       random.chance(0.5) ? ErrorCode::kIo : ErrorCode::kDiskFull);
  Strings appended;
  for (auto steps = random.below(60); steps > 0; --steps) {
    const std::string value = std::to_string(steps) + std::string(random.below(random.chance(0.4) ? 12'000 : 50), 'x');
    if (append(store.segment(), {value})) appended.push_back(value);
    if (random.chance(0.1)) store.segment().promise(Epoch(1), [](const Status&) {});
    store.world.run_for(std::chrono::microseconds(random.below(1500)));
    ASSERT_TRUE(store.segment().hash_at(store.segment().durable_end()));
  }
  const Offset acknowledged = store.segment().durable_end();
  store.crash(io::kAllCrashModels[random.below(io::kAllCrashModels.size())]);
  store.disk->clear_faults();

  const Strings offline = read_offline(*store.disk);
  const Offset inspected_end = inspect(*store.disk, kNode, {})->end_of(kFirst, Offset(0));
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.report.damage, Strings{});
  EXPECT_GE(inspected_end, acknowledged);
  EXPECT_LE(inspected_end, store.segment().end());
  for (const Strings& found : {offline, store.values(store.segment())}) {
    EXPECT_GE(found.size(), acknowledged.value());
    EXPECT_TRUE(std::ranges::mismatch(found, appended).in1 == found.end());
  }
}

TEST(WalBypass, AFaultAndACrashLoseNothingAcknowledged) {
  const std::uint64_t first = fresh_seed();
  for (std::uint64_t seed = first; seed < first + 300 && !HasFailure(); ++seed) {
    SCOPED_TRACE("WALRUS_TEST_SEED=" + std::to_string(seed));
    run_with_a_fault(seed);
  }
}

}  // namespace
}  // namespace walrus::storage::test
