// Who gets a disk, and how long a writer waits: loads on a simulated cloud volume, in virtual time.
#include "io/disk_scheduler.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/disk_queue.h"
#include "io/sim/sim_disk.h"
#include "tests/fakes/sim_volume.h"

namespace walrus::io {
namespace {

using namespace std::chrono_literals;
using testing_fakes::VolumeLimits;

constexpr double kGp3BytesPerSecond = 125e6;
constexpr Duration kOnePiece = 1100us;
constexpr VolumeLimits kNvme{2'000'000'000, 500'000, 80us, 0ms};

class DiskLoads : public testing::Test {
 protected:
  DiskLoads() {
    volume_.discard_content();
    file_ = volume_.open("/file", {.mode = OpenOptions::Mode::kCreate, .direct = true}, &loop_).value();
  }

  DiskQueue& add_shard() { return queues_.emplace_back(loop_, scheduler_); }
  /// Keeps one request in flight for ever.
  void keep_writing(DiskQueue& queue, DiskClass disk_class, std::size_t bytes = limits::kMiB) {
    queue.write(disk_class, *file_, 0, std::string_view(memory_).substr(0, bytes),
                [this, &queue, disk_class, bytes](const Status&) { keep_writing(queue, disk_class, bytes); });
  }
  void write_to_wal(std::size_t bytes, Task done) {
    scheduler_->on_wal_write(bytes);
    file_->async_write(0, std::string_view(memory_).substr(0, bytes),
                       [this, bytes, began = world_.now(), done = std::move(done)](const Status&) mutable {
                         scheduler_->on_wal_latency(world_.now() - began, world_.now());
                         scheduler_->on_wal_write_ended(bytes);
                         done();
                       });
  }
  void flood_wal() {
    write_to_wal(limits::kMiB, [this] { flood_wal(); });
  }

  struct Outcome {
    Duration p99{};  ///< of a writer of 200 small records a second
    std::array<double, kDiskClasses> bytes_per_second{};
    double operations_per_second = 0;

    double of(DiskClass disk_class) const { return bytes_per_second[std::to_underlying(disk_class)]; }
  };
  /// Measures 5 s, after `settle`.
  Outcome measure(Duration settle = 1s) {
    world_.run_for(settle);
    const DiskFigures before = scheduler_->figures();
    const std::uint64_t operations = volume_.counts().operations;
    const auto latencies = std::make_shared<std::vector<Duration>>();
    for (int i = 0; i < 1'000; ++i) {
      write_to_wal(4'096, [this, latencies, began = world_.now()] { latencies->push_back(world_.now() - began); });
      world_.run_for(5ms);
    }
    std::ranges::sort(*latencies);
    Outcome outcome{.p99 = latencies->at(latencies->size() * 99 / 100),
                    .operations_per_second = static_cast<double>(volume_.counts().operations - operations) / 5};
    const DiskFigures after = scheduler_->figures();
    for (std::size_t i = 0; i < kDiskClasses; ++i) {
      outcome.bytes_per_second[i] =
          static_cast<double>(after.usage[i].written_bytes - before.usage[i].written_bytes) / 5;
    }
    return outcome;
  }

  SimWorld world_{1};
  SimLoop& loop_ = world_.make_loop("shard");
  SimDisk content_{world_};
  testing_fakes::SimVolume volume_{world_, content_};
  const std::string memory_ = std::string(limits::kMiB, 'x');
  std::unique_ptr<File> file_;
  std::shared_ptr<DiskScheduler> scheduler_ = std::make_shared<DiskScheduler>();
  std::list<DiskQueue> queues_;
};

TEST_F(DiskLoads, AWriterWaitsForAboutOnePieceWhileEightShardsKeepTheVolumeBusy) {
  const Duration alone = measure().p99;
  for (int shard = 0; shard < 8; ++shard) keep_writing(add_shard(), DiskClass::kRepair);
  const Outcome beside = measure();
  EXPECT_LE(beside.p99, alone + kOnePiece);
  EXPECT_GT(beside.of(DiskClass::kRepair), 0.8 * kGp3BytesPerSecond);
  EXPECT_FALSE(scheduler_->is_fast());
  EXPECT_FALSE(scheduler_->is_saturated(world_.now()));
}

TEST_F(DiskLoads, SmallRequestsAreHeldToTheVolumesOperations) {
  DiskQueue& queue = add_shard();
  for (int request = 0; request < 64; ++request) keep_writing(queue, DiskClass::kFlush, 4'096);
  const Outcome outcome = measure();
  EXPECT_LE(outcome.p99, 2ms);
  EXPECT_GT(outcome.operations_per_second, 0.8 * 3'000);
}

TEST_F(DiskLoads, ClassesGetTheirShares) {
  for (const DiskClass each : {DiskClass::kReads, DiskClass::kFlush, DiskClass::kRepair, DiskClass::kCleaning}) {
    for (int shard = 0; shard < 2; ++shard) keep_writing(add_shard(), each);
  }
  const Outcome outcome = measure();
  const double least = outcome.of(DiskClass::kCleaning);
  EXPECT_NEAR(outcome.of(DiskClass::kReads) / least, 8, 1);
  EXPECT_NEAR(outcome.of(DiskClass::kFlush) / least, 4, 0.5);
  EXPECT_NEAR(outcome.of(DiskClass::kRepair) / least, 2, 0.25);
}

TEST_F(DiskLoads, NoClassStarvesBesideWritersThatFillTheVolume) {
  for (int write = 0; write < 4; ++write) flood_wal();
  DiskQueue& queue = add_shard();
  for (const DiskClass each : {DiskClass::kReads, DiskClass::kReads, DiskClass::kScrub}) keep_writing(queue, each);
  const Outcome outcome = measure();
  EXPECT_GT(outcome.of(DiskClass::kWal), 0.75 * kGp3BytesPerSecond);
  EXPECT_GT(outcome.of(DiskClass::kReads), 0.1 * kGp3BytesPerSecond);
  EXPECT_GT(outcome.of(DiskClass::kScrub), 0.003 * kGp3BytesPerSecond);
  EXPECT_TRUE(scheduler_->is_saturated(world_.now()));
}

TEST_F(DiskLoads, ItsOwnLoadExplainsALongLatencyOfABusyVolumeOnly) {
  keep_writing(add_shard(), DiskClass::kFlush);
  EXPECT_FALSE(scheduler_->has_queue_of(1s));
  world_.run_for(1s);
  EXPECT_TRUE(scheduler_->has_queue_of(100ms));
  EXPECT_FALSE(scheduler_->has_queue_of(1ms));
}

TEST_F(DiskLoads, ARepairExplainsTheWaitBehindItsPiecesUntilItEnds) {
  volume_.set_limits({.bytes_per_second = 10'000'000});
  keep_writing(add_shard(), DiskClass::kRepair);
  world_.run_for(1s);
  EXPECT_TRUE(scheduler_->has_queue_of(15ms));
  queues_.front().close();
  keep_writing(add_shard(), DiskClass::kFlush);
  world_.run_for(3s);
  EXPECT_FALSE(scheduler_->has_queue_of(15ms));
}

TEST_F(DiskLoads, SaturationIsDroppedForAWhileWhenTheThroughputCollapses) {
  for (int write = 0; write < 4; ++write) flood_wal();
  keep_writing(add_shard(), DiskClass::kFlush);
  world_.run_for(1s);
  EXPECT_TRUE(scheduler_->is_saturated(world_.now()));
  volume_.set_limits({.bytes_per_second = 40'000'000});
  world_.run_for(2s);
  EXPECT_FALSE(scheduler_->is_saturated(world_.now()));
  world_.run_for(5s);
  EXPECT_TRUE(scheduler_->is_saturated(world_.now()));
}

TEST_F(DiskLoads, ADiskThatIsSaturatedAtALowRateIsNotFastAnyMore) {
  volume_.set_limits(kNvme);
  measure();
  ASSERT_TRUE(scheduler_->is_fast());
  volume_.set_limits({.bytes_per_second = 10'000'000});
  flood_wal();
  world_.run_for(1s);
  EXPECT_TRUE(scheduler_->is_saturated(world_.now()));
  EXPECT_FALSE(scheduler_->is_fast());
}

TEST_F(DiskLoads, FewWritesSaturateASlowDiskAndItsPausesAreNoCollapse) {
  volume_.set_limits({.bytes_per_second = 10'000'000});
  DiskQueue& queue = add_shard();
  for (int write = 0; write < 30; ++write) {
    bool done = false;
    write_to_wal(256 * limits::kKiB, [&done] { done = true; });
    world_.run_until([&done] { return done; }, 1s);
  }
  ASSERT_TRUE(scheduler_->is_saturated(world_.now()));
  queue.set_urgent_flush_bytes(limits::kMiB);  // writers wait for these, as for runs
  for (int burst = 0; burst < 50; ++burst) {   // busy for a quarter of the time
    queue.write(DiskClass::kFlush, *file_, 0, std::string_view(memory_).substr(0, 256 * limits::kKiB),
                [](const Status&) {});
    world_.run_for(100ms);
    ASSERT_TRUE(scheduler_->is_saturated(world_.now())) << burst;
  }
  world_.run_for(3s);
  EXPECT_FALSE(scheduler_->is_saturated(world_.now()));
}

TEST_F(DiskLoads, TheScrubLeavesAnIdleVolumeMostlyIdle) {
  for (int shard = 0; shard < 8; ++shard) keep_writing(add_shard(), DiskClass::kScrub);
  EXPECT_NEAR(measure().of(DiskClass::kScrub), kGp3BytesPerSecond / 8, kGp3BytesPerSecond / 32);
}

TEST_F(DiskLoads, TheWindowFollowsADiskThatBecomesFasterAndSlower) {
  DiskQueue& queue = add_shard();
  for (int request = 0; request < 8; ++request) keep_writing(queue, DiskClass::kRepair);
  volume_.set_limits(kNvme);
  const Outcome fast = measure();
  EXPECT_GT(fast.of(DiskClass::kRepair), 0.9 * 2e9);
  EXPECT_TRUE(scheduler_->is_fast());

  volume_.set_limits({.bytes_per_second = 500'000'000, .operations_per_second = 16'000, .latency = 4ms});
  const Outcome distant = measure(5s);
  EXPECT_GT(distant.of(DiskClass::kRepair), 0.6 * 5e8);
  EXPECT_LE(distant.p99, 8ms);

  volume_.set_limits({});
  EXPECT_LE(measure(6s).p99, 1ms + kOnePiece);
  EXPECT_FALSE(scheduler_->is_fast());
}

TEST_F(DiskLoads, ALocalDiskIsKnownByItsSmallWritesAndStaysFastThroughPausesAndBusyMoments) {
  volume_.set_limits(kNvme);
  measure();
  EXPECT_TRUE(scheduler_->is_fast());
  volume_.set_limits({});
  world_.run_for(1h);
  keep_writing(add_shard(), DiskClass::kRepair);
  world_.run_for(3s);
  EXPECT_TRUE(scheduler_->is_fast());
  world_.run_for(3s);
  EXPECT_FALSE(scheduler_->is_fast());
}

TEST_F(DiskLoads, WritersNoticeWithinHalfASecondThatAVolumesBurstHasEnded) {
  volume_.set_limits(kNvme);
  flood_wal();
  keep_writing(add_shard(), DiskClass::kFlush);
  world_.run_for(1s);
  ASSERT_TRUE(scheduler_->is_fast());
  volume_.set_limits({});
  world_.run_for(500ms);
  EXPECT_TRUE(scheduler_->is_saturated(world_.now()));
  EXPECT_FALSE(scheduler_->is_fast());
}

TEST_F(DiskLoads, SaturationPausesForATrialAtGrowingIntervals) {
  flood_wal();
  keep_writing(add_shard(), DiskClass::kFlush);
  world_.run_for(1s);
  int trials = 0;
  Duration paused{0};
  bool was_saturated = true;
  for (const TimePoint end = world_.now() + 70s; world_.now() < end;) {
    world_.run_for(50ms);
    const bool is_saturated = scheduler_->is_saturated(world_.now());
    trials += std::exchange(was_saturated, is_saturated) && !is_saturated ? 1 : 0;
    paused += is_saturated ? 0ms : 50ms;
  }
  EXPECT_EQ(trials, 5);
  EXPECT_LE(paused, 5 * 300ms);
}

class SaturatedDisk : public DiskLoads {
 protected:
  SaturatedDisk() {
    for (int write = 0; write < 4; ++write) flood_wal();
    keep_writing(add_shard(), DiskClass::kFlush);
  }

  /// The share of `time` in which the store would write runs. The disk then has the rate `with_runs`.
  double share_of_runs(Duration time, std::int64_t with_runs, std::int64_t without_runs) {
    constexpr Duration kStep = 10ms;
    int steps_with_runs = 0;
    for (auto steps = time / kStep; steps > 0; --steps) {
      const bool has_runs = scheduler_->is_saturated(world_.now()) && !scheduler_->is_fast();
      steps_with_runs += has_runs ? 1 : 0;
      volume_.set_limits({.bytes_per_second = has_runs ? with_runs : without_runs});
      world_.run_for(kStep);
    }
    return steps_with_runs / static_cast<double>(time / kStep);
  }
};

TEST_F(SaturatedDisk, CountsAsFastIfRunsTakeMuchOfItsRate) {
  EXPECT_LT(share_of_runs(5min, 110'000'000, 200'000'000), 0.1);
}

TEST_F(SaturatedDisk, KeepsItsRunsIfTheyTakeLittleOfItsRate) {
  EXPECT_GT(share_of_runs(1min, 170'000'000, 200'000'000), 0.95);
}

TEST_F(SaturatedDisk, KeepsItsRunsBelowTheRateOfAnyFastDisk) {
  EXPECT_GT(share_of_runs(1min, 75'000'000, 125'000'000), 0.95);
}

TEST_F(SaturatedDisk, GetsItsRunsBackWhenTheyPayAgain) {
  ASSERT_LT(share_of_runs(20s, 110'000'000, 200'000'000), 0.2);
  share_of_runs(1min, 190'000'000, 200'000'000);
  EXPECT_GT(share_of_runs(1min, 190'000'000, 200'000'000), 0.95);
}

TEST(DiskWindow, DoesNotTakeItsOwnQueueForTheLatencyOfTheDisk) {
  constexpr std::uint64_t kPiece = 128 << 10;
  DiskWindow window(kPiece);
  const auto probe = [&window](Duration latency) { window.on_probe({DiskOperation::kRead, kPiece, latency}, true); };
  while (window.bytes() < 2 * kPiece) probe(1ms);
  for (int i = 0; i < 100; ++i) probe(1400us);
  EXPECT_EQ(window.unloaded_latency(DiskOperation::kRead), 1ms);
  window.restart();
  probe(1400us);
  EXPECT_GT(window.unloaded_latency(DiskOperation::kRead), 1ms);
}

TEST_F(DiskLoads, StatedRatesAreKeptAfterWhatTheWritersTake) {
  volume_.set_limits(kNvme);
  scheduler_ = std::make_shared<DiskScheduler>(DiskSchedulerOptions{.bytes_per_second = 20'000'000});
  for (int shard = 0; shard < 2; ++shard) keep_writing(add_shard(), DiskClass::kReads);
  const Outcome outcome = measure();
  EXPECT_NEAR(outcome.of(DiskClass::kReads) + outcome.of(DiskClass::kWal), 19e6, 1e6);
  EXPECT_FALSE(scheduler_->is_fast());

  flood_wal();
  EXPECT_NEAR(measure().of(DiskClass::kReads), 19e6 / 8, 0.5e6);
}

TEST_F(DiskLoads, StatedOperationsAreKept) {
  scheduler_ = std::make_shared<DiskScheduler>(DiskSchedulerOptions{.operations_per_second = 500});
  keep_writing(add_shard(), DiskClass::kFlush, 4'096);
  EXPECT_NEAR(measure().operations_per_second, 475, 25);
}

TEST_F(DiskLoads, AShardThatClosesGivesBackItsPartOfTheWindow) {
  DiskQueue& first = add_shard();
  keep_writing(first, DiskClass::kReads);
  keep_writing(add_shard(), DiskClass::kRepair);
  world_.run_for(100ms);
  first.close();
  const Outcome outcome = measure();
  EXPECT_EQ(outcome.of(DiskClass::kReads), 0);
  EXPECT_GT(outcome.of(DiskClass::kRepair), 0.8 * kGp3BytesPerSecond);
}

TEST_F(DiskLoads, AnUrgentFlushDoesNotWaitForARequestThatHangs) {
  volume_.set_limits({.latency = 1h});
  keep_writing(add_shard(), DiskClass::kReads);
  volume_.set_limits({});
  DiskQueue& queue = add_shard();
  bool flushed = false;
  queue.sync(DiskClass::kFlush, *file_, {}, [&](const Status&) { flushed = true; });
  world_.run_for(1s);
  EXPECT_FALSE(flushed);
  queue.set_urgent_flush_bytes(UINT64_MAX);
  world_.run_for(10ms);
  EXPECT_TRUE(flushed);
  EXPECT_GE(scheduler_->figures().usage[std::to_underlying(DiskClass::kFlush)].wait_ns, 1'000'000'000U);
}

}  // namespace
}  // namespace walrus::io
