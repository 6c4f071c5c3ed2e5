// A full disk: which requests fail, which wait, and which go on when there is space again.
#include <gtest/gtest.h>

#include "storage/layout.h"
#include "storage/volume.h"
#include "tests/unit/storage/sim_store.h"

namespace walrus::storage::test {
namespace {

TEST(FullDisk, AFullDiskRefusesAppendsAndTheLogResumesWhenThereIsSpace) {
  SimStore store(11);
  store.disk->set_capacity(300 * limits::kKiB);
  ASSERT_TRUE(store.open());
  Segment& segment = store.segment();
  Strings accepted;
  Status status;
  for (std::size_t i = 0; i < 1000 && status; ++i) {
    status = append(segment, {filler(i)});
    if (status) accepted.push_back(filler(i));
    store.world.run_for(1ms);
  }
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().code, ErrorCode::kDiskFull);
  EXPECT_TRUE(segment.status()) << "a full disk poisons nothing";
  EXPECT_GT(accepted.size(), 20u);

  store.disk->set_capacity(10 * limits::kMiB);
  // Only a client's next attempt looks for space again; no timer runs.
  for (int i = 0; i < 10 && segment.end() == Offset(accepted.size()); ++i) {
    (void)append(segment, {"resumed"});
    store.world.run_for(limits::kStorageRetryInterval);
  }
  accepted.emplace_back("resumed");
  ASSERT_EQ(segment.end(), Offset(accepted.size()));
  ASSERT_TRUE(store.wait_durable(segment));
  store.crash(io::CrashModel::kLoseUnsynced);
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.values(store.segment()), accepted);
}

/// As on btrfs, ZFS and thin volumes, where overwriting takes new space.
TEST(FullDisk, AWriteIntoSpaceThatWasPrewrittenWaitsForSpaceAsWell) {
  SimStore store(15);
  ASSERT_TRUE(store.open());
  Segment& segment = store.segment();
  Strings accepted;
  for (std::size_t i = 0; i < 3; ++i) {
    accepted.push_back(filler(i));
    ASSERT_TRUE(append(segment, {accepted.back()}));
    ASSERT_TRUE(store.wait_durable(segment));
  }
  store.disk->fail_nth(Operation::kWrite, 1, "wal/", UINT64_MAX, ErrorCode::kDiskFull);
  accepted.emplace_back("under way when the disk was full");
  ASSERT_TRUE(append(segment, {accepted.back()}));
  store.world.run_for(5 * limits::kStorageRetryInterval);
  EXPECT_LT(segment.durable_end(), segment.end());
  EXPECT_TRUE(segment.status()) << "a full disk poisons nothing";
  EXPECT_EQ(append(segment, {"refused"}).error().code, ErrorCode::kDiskFull);

  store.disk->clear_faults();
  store.world.run_for(2 * limits::kStorageRetryInterval);
  EXPECT_EQ(segment.durable_end(), segment.end());
  accepted.emplace_back("after it");
  ASSERT_TRUE(append(segment, {accepted.back()}));
  ASSERT_TRUE(store.wait_durable(segment));
  store.crash(io::CrashModel::kLoseUnsynced);
  ASSERT_TRUE(store.open());
  EXPECT_TRUE(store.report.damage.empty());
  EXPECT_EQ(store.values(store.segment()), accepted);
}

TEST(FullDisk, AStoreWithSuchAWriteUnderWayClosesAndKeepsWhatItHasAcknowledged) {
  for (const std::uint64_t good_writes : {1, 2, 3, 5, 8}) {
    SCOPED_TRACE(good_writes);
    SimStore store(16);
    ASSERT_TRUE(store.open());
    Segment& segment = store.segment();
    store.disk->fail_nth(Operation::kWrite, good_writes, "wal/", UINT64_MAX, ErrorCode::kDiskFull);
    Strings accepted;
    while (accepted.size() < 100 && append(segment, {filler(accepted.size())})) {
      accepted.push_back(filler(accepted.size()));
      store.world.run_for(100us);
    }
    const std::uint64_t acknowledged = segment.durable_end().value();
    (void)store.close();  // only checks that close() completes
    store.disk->clear_faults();
    ASSERT_TRUE(store.open());
    const auto kept = store.values(store.segment());
    EXPECT_GE(kept.size(), acknowledged);
    ASSERT_LE(kept.size(), accepted.size());
    EXPECT_TRUE(std::equal(kept.begin(), kept.end(), accepted.begin()));
  }
}

TEST(FullDisk, WhatMakesRoomIsWrittenOnAFullDisk) {
  for (const std::size_t size : {100, 3'000, 14'000}) {
    SCOPED_TRACE(size);
    EngineOptions options = small_files();
    options.wal_file_bytes = 4 * limits::kMiB;  // so that zeros are ahead of the log
    SimStore store(12, options);
    store.disk->set_capacity(5 * limits::kMiB);
    ASSERT_TRUE(store.open());
    Segment& segment = store.segment();
    const std::string value(size, 'x');
    for (int i = 0; i < 3000; ++i) {
      (void)append(segment, {value});
      store.world.run_for(500us);
    }
    ASSERT_EQ(append(segment, {value}).error().code, ErrorCode::kDiskFull);
    Segment& vital = store.segment(kSecond);
    vital.set_vital();
    for (int i = 0; i < 2; ++i) {
      ASSERT_TRUE(append(vital, {"a segment goes"}));
      EXPECT_TRUE(store.wait_durable(vital));
    }
    EXPECT_EQ(append(segment, {value}).error().code, ErrorCode::kDiskFull);
    const Offset durable = segment.durable_end();
    store.crash(io::CrashModel::kKeepRandomWrites);
    store.disk->set_capacity(10 * limits::kMiB);
    ASSERT_TRUE(store.open());
    EXPECT_GE(store.segment().end(), durable);
    EXPECT_EQ(store.segment(kSecond).end(), Offset(2));
  }
}

TEST(FullDisk, WhatWaitsForSpaceIsWrittenWhenThereIsSomeWithoutAnybodysHelp) {
  SimStore store(12);
  store.disk->set_capacity(140 * limits::kKiB);
  ASSERT_TRUE(store.open());
  Segment& segment = store.segment();
  for (std::size_t i = 0; i < 200; ++i) ASSERT_TRUE(append(segment, {filler(i)})) << "the log does not know yet";
  store.world.run_for(3 * limits::kStorageRetryInterval);
  ASSERT_LT(segment.durable_end(), segment.end());
  ASSERT_TRUE(segment.status());
  store.disk->set_capacity(10 * limits::kMiB);
  store.world.run_for(2 * limits::kStorageRetryInterval);
  EXPECT_EQ(segment.durable_end(), segment.end());
}

TEST(FullDisk, AStoreOnAFullDiskClosesAndKeepsWhatItHasAcknowledged) {
  for (const std::uint64_t kib : {140, 200, 300, 310, 340}) {
    SCOPED_TRACE(kib);
    SimStore store(21);
    store.disk->set_capacity(kib * limits::kKiB);
    ASSERT_TRUE(store.open());
    Segment& segment = store.segment();
    Strings accepted;
    while (append(segment, {filler(accepted.size())})) {
      accepted.push_back(filler(accepted.size()));
      if (accepted.size() % 7 == 0) store.world.run_for(300us);
    }
    std::optional<Status> promised;
    segment.promise(Epoch(3), [&](Status status) { promised = std::move(status); });
    const std::uint64_t acknowledged = segment.durable_end().value();
    EXPECT_LT(acknowledged, accepted.size()) << "something waits for space";
    (void)store.close();  // only checks that close() completes

    store.disk->set_capacity(10 * limits::kMiB);
    ASSERT_TRUE(store.open());
    EXPECT_TRUE(store.report.damage.empty());
    const auto kept = store.values(store.segment());
    EXPECT_GE(kept.size(), acknowledged);
    ASSERT_LE(kept.size(), accepted.size());
    EXPECT_TRUE(std::equal(kept.begin(), kept.end(), accepted.begin()));
    ASSERT_TRUE(append(store.segment(), {"there is space again"}));
    ASSERT_TRUE(store.wait_durable(store.segment()));
    ASSERT_TRUE(store.close());
  }
}

TEST(FullDisk, ASegmentFileThatCannotBeWrittenForWantOfSpaceIsWrittenLater) {
  SimStore store(14);
  ASSERT_TRUE(store.open());
  Segment& segment = store.segment();
  store.disk->fail_nth(Operation::kWrite, 1, "topics/", 3, ErrorCode::kDiskFull);
  Strings written;
  for (std::size_t i = 0; i < 60; ++i) {
    ASSERT_TRUE(append(segment, {filler(i)}));
    written.push_back(filler(i));
    store.world.run_for(200ms);
  }
  EXPECT_TRUE(segment.status());
  EXPECT_EQ(store.values(segment), written);
  ASSERT_TRUE(store.close());
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.report.batches_replayed, 0u);
  EXPECT_EQ(store.values(store.segment()), written);
}

TEST(FullDisk, APartOfAWriteOnAFullDiskIsNotLeftAfterACut) {
  EngineOptions engine = small_files();
  engine.segment_direct_bytes = 4096;
  SimStore store(15, engine);
  ASSERT_TRUE(store.open());
  ASSERT_TRUE(append(store.segment(), {"kept"}));
  ASSERT_TRUE(append(store.segment(), {std::string(20'000, 'x')}));
  // Of the three writes, the middle one fails.
  store.disk->fail_nth(Operation::kWrite, 1, "topics/", 1, ErrorCode::kDiskFull);
  const std::string path = layout::segment_log(kNode, kFirst);
  ASSERT_TRUE(store.world.run_until([&] { return store.disk->exists(path).value_or(false); }, 10s));
  store.world.run_for(10ms);
  store.segment().truncate(Offset(1), [](const Status& status) { EXPECT_TRUE(status); });
  store.world.run_for(2s);
  ASSERT_TRUE(store.close());
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.report.damage, Strings{});
  EXPECT_TRUE(store.segment().status());
  EXPECT_EQ(store.values(store.segment()), Strings{"kept"});
}

TEST(FullDisk, AnIndexThatCannotBeCompletedForWantOfSpaceStaysAsGoodAsItWas) {
  for (std::uint64_t seed = 30; seed < 40; ++seed) {
    SCOPED_TRACE(seed);
    SimStore store(seed);
    ASSERT_TRUE(store.open());
    Strings written;
    for (std::size_t i = 0; i < 400; ++i) {
      written.push_back(filler(i));
      ASSERT_TRUE(append(store.segment(), {written.back()}));
    }
    store.world.run_for(1min);  // until the log is quiet: all is synced, and the index has its entries
    for (int start = 0; start < 2; ++start) {
      store.disk->fail_nth(Operation::kWrite, 1, ".idx", 1, ErrorCode::kDiskFull);
      store.segment().seal();
      ASSERT_TRUE(store.close());
      // Allow one read for the first batch and one for the last. Reading the whole file would take four.
      store.disk->fail_nth(Operation::kRead, 3, ".log", UINT64_MAX);
      ASSERT_TRUE(store.open());
      ASSERT_TRUE(store.store->open_segment(kFirst, Offset(0)));
      EXPECT_FALSE(store.segment().sealed()) << "the write did fail";
      store.disk->clear_faults();
    }
    store.segment().seal();
    ASSERT_TRUE(store.close());
    ASSERT_TRUE(store.open());
    EXPECT_TRUE(store.segment().sealed());
    EXPECT_EQ(store.values(store.segment()), written);
  }
}

TEST(FullDisk, ASegmentCanBeRemovedWhileAWriteOfItFindsNoSpace) {
  SimStore store(16);
  ASSERT_TRUE(store.open());
  store.disk->fail_nth(Operation::kWrite, 1, "topics/", 1, ErrorCode::kDiskFull);
  for (std::size_t i = 0; i < 10; ++i) ASSERT_TRUE(append(store.segment(), {filler(i)}));
  const std::string path = layout::segment_log(kNode, kFirst);
  ASSERT_TRUE(store.world.run_until([&] { return store.disk->exists(path).value_or(false); }, 10s));
  ASSERT_TRUE(store.store->remove(kFirst));
  store.finish_writes();
  EXPECT_FALSE(store.disk->exists(path).value());
}

TEST(FullDisk, CallersThatWaitToWriteAreToldOfAFullDiskAndResume) {
  EngineOptions engine = small_files();
  engine.max_unwritten_stalled_bytes = 64 * limits::kKiB;
  SimStore store(20, engine);
  ASSERT_TRUE(store.open());
  Segment& segment = store.segment();
  store.disk->fail_nth(Operation::kWrite, 1, "topics/", 5, ErrorCode::kDiskFull);
  std::size_t refused = 0;
  const Offset last(300);
  std::function<void()> pump = [&] {
    while (store.store->writable() && segment.end() < last) {
      const Status status = append(segment, {filler(1)});
      if (status) continue;
      EXPECT_EQ(status.error().code, ErrorCode::kDiskFull);
      ++refused;
      return;  // the client comes back later
    }
    if (segment.end() < last) store.store->when_writable(pump);
  };
  for (int i = 0; i < 100 && segment.end() < last; ++i) {
    pump();
    store.world.run_for(100ms);
  }
  EXPECT_GT(refused, 0u);
  EXPECT_EQ(segment.end(), last);
  EXPECT_TRUE(store.wait_durable(segment));
}

TEST(FullDisk, AVolumeThatRecordsHaveFilledOpensAfterACrash) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(seed);
    SimStore store(seed, EngineOptions{.wal_file_bytes = limits::kMiB, .segment_write_bytes = 4 * limits::kMiB});
    store.disk->set_capacity(3 * limits::kMiB + seed * 300 * limits::kKiB);
    store.engine.volume = std::make_shared<Volume>(*store.disk, kNode, 64 * limits::kKiB);
    ASSERT_TRUE(store.open());
    const std::string record(seed * 9'000, 'x');
    std::size_t accepted = 0;
    for (int refusals = 0; refusals < 20; store.world.run_for(seed % 2 == 0 ? 2ms : 0ms)) {
      if (append(store.segment(), {record})) {
        ++accepted;
      } else {
        ++refusals;
      }
    }
    EXPECT_GT(accepted * record.size(), limits::kMiB / 2);
    ASSERT_TRUE(store.wait_durable(store.segment())) << "nothing was taken that has to wait for space";
    store.crash(io::CrashModel::kLoseUnsynced);
    ASSERT_TRUE(store.open());
    EXPECT_EQ(store.values(store.segment()).size(), accepted);
  }
}

TEST(FullDisk, AVolumeThatOthersHaveFilledOpensWithTheSpaceOfTheLog) {
  SimStore store(3, EngineOptions{});
  constexpr std::uint64_t kSize = 64 * limits::kMiB;
  store.disk->set_capacity(kSize);
  store.engine.volume = std::make_shared<Volume>(*store.disk, kNode, limits::kStoreReserveBytes);
  ASSERT_TRUE(store.open());
  ASSERT_TRUE(append(store.segment(), {"only in the log"}));
  ASSERT_TRUE(store.wait_durable(store.segment()));
  store.crash(io::CrashModel::kLoseUnsynced);
  store.disk->set_capacity(kSize - *store.disk->free_bytes(kNode));
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.values(store.segment()), Strings{"only in the log"});
}

}  // namespace
}  // namespace walrus::storage::test
