// A shard with many small segments: a close syncs them together, and a burst of seals is written out later.
#include "storage/layout.h"
#include "tests/unit/storage/sim_store.h"

namespace walrus::storage::test {
namespace {

class ManySegments : public testing::Test {
 protected:
  void fill(SimStore& store, std::uint64_t count) {
    count_ = count;
    store.engine.min_synced_together = 2;
    ASSERT_TRUE(store.open());
    for (std::uint64_t i = 1; i <= count; ++i) ASSERT_TRUE(append(store.segment(key_of(i)), {std::to_string(i)}));
    ASSERT_TRUE(store.wait_durable(store.segment(key_of(count))));
  }
  void expect_all_after_power_cut(const SimStore& store, io::CrashModel model) const {
    SimStore after(1);
    after.disk = store.disk->image_after_power_cut(after.world, model, store.disk->changes());
    ASSERT_TRUE(after.open());
    EXPECT_EQ(after.report.damage, std::vector<std::string>());
    for (std::uint64_t i = 1; i <= count_; ++i) {
      EXPECT_EQ(after.values(after.segment(key_of(i))), std::vector{std::to_string(i)});
    }
  }

  std::uint64_t count_ = 0;
};

TEST_F(ManySegments, SurviveAPowerCutAtEveryStepOfAClose) {
  SimStore store(1);
  fill(store, 4);
  store.disk->set_hook([&](const io::SimDisk::Event& event) {
    EXPECT_NE(event.operation, io::SimDisk::Operation::kSyncDone) << "synced alone: " << event.path;
    expect_all_after_power_cut(store, io::CrashModel::kLoseUnsynced);
  });
  ASSERT_TRUE(store.close());
  store.disk->set_hook({});
  expect_all_after_power_cut(store, io::CrashModel::kLoseUnsynced);
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.report.batches_replayed, 0U);
}

TEST_F(ManySegments, AreWrittenAgainAfterAFailureInTheClose) {
  using enum io::SimDisk::Operation;
  for (const auto operation : {kCreate, kWrite, kSync, kSyncDirectory}) {
    SimStore store(1);
    fill(store, 4);
    store.disk->fail_nth(operation, 2, "topics");
    EXPECT_TRUE(store.close());
    expect_all_after_power_cut(store, io::CrashModel::kLoseUnsynced);
  }
}

TEST_F(ManySegments, SealedAtOnceAreCompletedLaterOrAtTheClose) {
  for (const bool closes : {false, true}) {
    SimStore store(1);
    fill(store, 80);
    for (std::uint64_t i = 1; i <= count_; ++i) store.segment(key_of(i)).seal();
    store.world.run_for(500ms);
    EXPECT_FALSE(*store.disk->exists(layout::segment_log(kNode, key_of(count_))));
    if (closes) ASSERT_TRUE(store.close());
    store.world.run_for(3s);
    for (std::uint64_t i = 1; i <= count_; ++i) {
      EXPECT_TRUE(*store.disk->exists(layout::segment_index(kNode, key_of(i))));
    }
    expect_all_after_power_cut(store, io::CrashModel::kLoseUnsynced);
  }
}

TEST_F(ManySegments, SurvivePowerCutsDuringAndAfterARecoveryThatSyncsThemTogether) {
  constexpr std::uint64_t kSegments = 300;
  SimStore store(fresh_seed(), {.wal_file_bytes = limits::kMiB});
  ASSERT_TRUE(store.open());
  std::vector<std::string> values;
  for (const io::CrashModel model : io::kAllCrashModels) {
    values.push_back(std::to_string(values.size()));
    for (std::uint64_t i = 1; i <= kSegments; ++i) ASSERT_TRUE(append(store.segment(key_of(i)), {values.back()}));
    ASSERT_TRUE(store.wait_durable(store.segment(key_of(kSegments))));
    store.crash(model);
    store.disk->fail_nth(io::SimDisk::Operation::kSync, 1 + store.world.random().below(kSegments), ".log");
    ASSERT_FALSE(store.open());
    store.crash(model);
    ASSERT_TRUE(store.open());
    store.crash(io::CrashModel::kLoseUnsynced);
    ASSERT_TRUE(store.open());
    EXPECT_EQ(store.report.batches_replayed, 0U);
    for (std::uint64_t i = 1; i <= kSegments; ++i) ASSERT_EQ(store.values(store.segment(key_of(i))), values);
  }
}

}  // namespace
}  // namespace walrus::storage::test
