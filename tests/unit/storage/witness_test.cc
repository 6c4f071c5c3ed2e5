// What a shard knows that it must have: the witness of its WAL, and the lengths of its unsealed segments.
#include "storage/wal/witness.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/inspect.h"
#include "storage/layout.h"
#include "storage/lengths/length_table.h"
#include "tests/unit/storage/golden.h"
#include "tests/unit/storage/sim_store.h"

namespace walrus::storage::test {
namespace {

TEST(WitnessFormat, HasItsGoldenBytesAndReadsBack) {
  const wal::Witness witness{.checkpoint = {.log_id = 0x1122334455667788, .first_file = 3, .first_group = 40},
                             .durable_group = 57,
                             .promises = {.node_crc = 0xaabbccdd, .has_shard_file = true},
                             .files = {{.slot = 2, .number = 3, .bytes = 4'096}}};
  SimStore sim(1);
  ASSERT_TRUE(wal::write_witness(*sim.disk, kNode, 0, witness));
  const std::string file = sim.disk->read_file(layout::shard_witness(kNode, 0)).value();
  const std::string golden = read_golden("witness_block");
  ASSERT_EQ(file.size(), 8'192U);
  EXPECT_EQ(file.substr(4'096), golden + std::string(4'096 - golden.size(), '\0'));
  EXPECT_EQ(wal::encode_witness(wal::read_witness(*sim.disk, kNode, 0).value().value()), wal::encode_witness(witness));
}

TEST(WitnessFormat, OrdersTheFilesOfPromisesAlsoWhereTheirNumberWraps) {
  constexpr std::uint64_t kNumber = 0x3000002;
  const std::string bytes =
      wal::encode_witness({.checkpoint = {}, .promises = {.has_shard_file = true, .shard_written_at = kNumber}});
  EXPECT_EQ(bytes.substr(0, 4), std::string("\x04\x02\x00\x00", 4));
  const wal::PromiseFiles files = wal::decode_witness(bytes).value().promises;
  EXPECT_TRUE(files.is_newer_than(kNumber - 5));
  EXPECT_FALSE(files.is_newer_than(kNumber));
  EXPECT_FALSE(files.is_newer_than(kNumber + 5));
  EXPECT_FALSE(wal::PromiseFiles().is_newer_than(kNumber - 5));
}

TEST(WitnessFormat, TheOlderBlockCountsWhenTheNewerIsTorn) {
  SimStore sim(1);
  const std::string path = layout::shard_witness(kNode, 0);
  for (const std::uint64_t group : {5, 6}) {
    ASSERT_TRUE(wal::write_witness(*sim.disk, kNode, 0, {.checkpoint = {}, .durable_group = group}));
  }
  EXPECT_EQ(wal::read_witness(*sim.disk, kNode, 0).value()->durable_group, 6U);
  sim.disk->flip_bits(path, 30);
  EXPECT_EQ(wal::read_witness(*sim.disk, kNode, 0).value()->durable_group, 5U);
  sim.disk->flip_bits(path, 4'096 + 30);
  EXPECT_EQ(wal::read_witness(*sim.disk, kNode, 0).error().code, ErrorCode::kCorrupt);
}

TEST(Witness, AnOlderFileOfAShardsPromisesIsNoticedAndAnOlderWitnessIsNoDamage) {
  for (const bool witness_is_older : {false, true}) {
    SimStore store(62);
    ASSERT_TRUE(store.open());
    const std::string path = witness_is_older ? layout::shard_witness(kNode, 0) : layout::shard_promises(kNode, 0);
    std::string older;
    for (const std::uint64_t topic : {21, 20}) {
      if (topic == 20) older = store.disk->read_file(path).value();
      store.segment(key_of(topic)).promise(Epoch(100), [](const Status& status) { EXPECT_TRUE(status); });
      ASSERT_TRUE(append(store.segment(key_of(topic)), {"a record"}));
      for (int i = 0; i < 300; ++i) {
        ASSERT_TRUE(append(store.segment(), {std::string(1500, 'x')}));
        if (i % 3 == 0) ASSERT_TRUE(store.wait_durable(store.segment()));
      }
      store.finish_writes();
      store.world.run_for(2s);
    }
    ASSERT_TRUE(store.close());
    ASSERT_TRUE(store.disk->replace_file(path, older));
    ASSERT_TRUE(store.open());
    EXPECT_EQ(store.report.promises_lost, !witness_is_older);
    EXPECT_EQ(store.segment(key_of(20)).status().has_value(), witness_is_older);
  }
}

TEST(Witness, HasTheLastCheckpointAlsoIfItWasBeingWrittenAtTheClose) {
  for (int step = 0; step < 200; ++step) {
    SimStore store(63);
    ASSERT_TRUE(store.open());
    ASSERT_TRUE(append(store.segment(), {"a record"}));
    ASSERT_TRUE(store.wait_durable(store.segment()));
    store.world.run_for(997ms + step * 20us);  // the witness is written a second after a change
    ASSERT_TRUE(store.close());
    const std::string stored = store.disk->read_file(layout::wal_checkpoint(layout::wal_directory(kNode, 0))).value();
    EXPECT_EQ(wal::encode_checkpoint(wal::read_witness(*store.disk, kNode, 0).value()->checkpoint), stored) << step;
  }
}

TEST(LengthsFormat, HasItsGoldenBytesAndNoticesEachFlippedBit) {
  const LengthTable table{{kFirst, 1'000}, {kSecond, 0}};
  const std::string bytes = encode_lengths(table);
  EXPECT_EQ(bytes, read_golden("lengths"));
  EXPECT_EQ(decode_lengths(bytes), table);
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    std::string flipped = bytes;
    flipped[at] ^= 1;
    EXPECT_FALSE(decode_lengths(flipped)) << at;
    EXPECT_FALSE(decode_lengths(bytes.substr(0, at))) << at;
  }
}

class Witnessed : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(sim_.open());
    for (std::size_t i = 0; i < 5; ++i) {
      ASSERT_TRUE(append(sim_.segment(), {filler(i)}));
      ASSERT_TRUE(sim_.wait_durable(sim_.segment()));
    }
    sim_.world.run_for(20ms);
  }
  void cut(const std::string& path, std::uint64_t size) {
    ASSERT_TRUE(sim_.disk->replace_file(path, sim_.disk->read_file(path).value().substr(0, size)));
  }
  std::size_t end_of_groups() { return sim_.disk->read_file(wal_).value().rfind("WWAL") + wal::kBlockBytes; }
  void expect_loss() {
    EXPECT_TRUE(inspect(*sim_.disk, kNode, {}).value().damaged());
    ASSERT_TRUE(sim_.open());
    EXPECT_TRUE(sim_.segment().damaged());
    sim_.crash(io::CrashModel::kLoseUnsynced);
    ASSERT_TRUE(sim_.open());
    EXPECT_TRUE(sim_.segment().damaged()) << "a restart does not forget it";
  }
  void expect_all() {
    ASSERT_TRUE(sim_.open());
    EXPECT_TRUE(sim_.segment().status());
    EXPECT_EQ(sim_.values(sim_.segment()).size(), 5U);
  }

  SimStore sim_{1};
  const std::string wal_ = layout::wal_slot(layout::wal_directory(kNode, 0), 1);
  const std::string file_ = layout::segment_log(kNode, kFirst);
};

TEST_F(Witnessed, AWalFileThatEndsRightAfterAGroupIsShort) {
  sim_.crash(io::CrashModel::kLoseUnsynced);
  cut(wal_, 2 * wal::kBlockBytes);
  expect_loss();
}

TEST_F(Witnessed, AWalFileThatHasLostOnlyZerosIsWhole) {
  sim_.crash(io::CrashModel::kLoseUnsynced);
  cut(wal_, end_of_groups() + wal::kBlockBytes);
  expect_all();
  EXPECT_THAT(sim_.report.damage, testing::IsEmpty());
}

TEST_F(Witnessed, AMissingWalFileConcernsAlsoSegmentsWithoutAFile) {
  ASSERT_TRUE(append(sim_.segment(kSecond), {"small"}));
  ASSERT_TRUE(sim_.wait_durable(sim_.segment(kSecond)));
  sim_.crash(io::CrashModel::kLoseUnsynced);
  ASSERT_TRUE(sim_.disk->remove(wal_));
  ASSERT_EQ(sim_.disk->exists(layout::segment_log(kNode, kSecond)), false);
  expect_loss();
  EXPECT_TRUE(sim_.segment(kSecond).damaged());
}

TEST_F(Witnessed, ALossIsNotForgottenWithThePromises) {
  sim_.crash(io::CrashModel::kLoseUnsynced);
  ASSERT_TRUE(sim_.disk->remove(wal_));
  ASSERT_TRUE(sim_.open());
  sim_.kill();
  ASSERT_TRUE(sim_.disk->remove(layout::node_promises(kNode)));
  ASSERT_TRUE(sim_.open());
  EXPECT_TRUE(sim_.segment(kSecond).damaged());
}

TEST_F(Witnessed, TheRecoveryOfAProgramThatKnowsNoWitnessIsNoDamage) {
  const std::string path = layout::shard_witness(kNode, 0);
  for (const std::uint64_t epoch : {5, 6, 7, 8}) {
    bool promised = false;
    sim_.segment().promise(Epoch(epoch), [&](const Status& status) { promised = status.has_value(); });
    ASSERT_TRUE(sim_.world.run_until([&] { return promised; }, 60s));
    if (epoch % 2 == 0) ASSERT_TRUE(sim_.close());
    if (epoch % 2 == 1) sim_.kill();
    const std::string witness = sim_.disk->read_file(path).value();
    ASSERT_TRUE(recover(*sim_.disk, kNode));
    ASSERT_TRUE(sim_.disk->replace_file(path, witness));
    EXPECT_THAT(recover(*sim_.disk, kNode).value().damage, testing::IsEmpty());
    ASSERT_TRUE(sim_.open());
    EXPECT_EQ(sim_.segment().promised(), Epoch(epoch));
  }
}

TEST_F(Witnessed, AZeroedEndOfTheWalIsNoTornTailOnceTheWitnessHasIt) {
  sim_.world.run_for(1s);
  sim_.crash(io::CrashModel::kLoseUnsynced);
  std::string bytes = sim_.disk->read_file(wal_).value();
  std::fill(bytes.begin() + 3 * wal::kBlockBytes, bytes.end(), '\0');
  ASSERT_TRUE(sim_.disk->replace_file(wal_, bytes));
  expect_loss();
}

TEST_F(Witnessed, AfterACleanStopTheWalIsNotNeeded) {
  sim_.world.run_for(2s);
  ASSERT_TRUE(sim_.close());
  ASSERT_TRUE(sim_.disk->remove(wal_));
  expect_all();
  EXPECT_THAT(sim_.report.damage, testing::IsEmpty());
}

TEST_F(Witnessed, AnUnsealedSegmentThatEndsAtAnEarlierBatchIsDamaged) {
  ASSERT_TRUE(sim_.close());
  cut(file_, make_batch(Offset(0), {filler(0)}).size());
  expect_loss();
  EXPECT_THAT(sim_.values(sim_.segment()), testing::ElementsAre(filler(0)));
}

TEST_F(Witnessed, AnUnsealedSegmentWhoseFileIsGoneIsListedAndDamaged) {
  ASSERT_TRUE(sim_.close());
  ASSERT_TRUE(sim_.disk->remove(file_));
  ASSERT_TRUE(sim_.disk->sync_directory(layout::topic_directory(kNode, kFirst.partition)));
  ASSERT_TRUE(sim_.open());
  EXPECT_THAT(sim_.store->list(kFirst.partition).value(), testing::ElementsAre(kFirst));
  ASSERT_TRUE(sim_.close());
  expect_loss();
}

TEST_F(Witnessed, TheBatchesThatTheWalHasOfAFileThatIsGoneAreKept) {
  ASSERT_TRUE(sim_.close());
  ASSERT_TRUE(sim_.open());
  ASSERT_TRUE(append(sim_.segment(), {filler(5)}));
  ASSERT_TRUE(sim_.wait_durable(sim_.segment()));
  sim_.crash(io::CrashModel::kLoseUnsynced);
  ASSERT_TRUE(sim_.disk->remove(file_));
  expect_loss();
  const std::string quarantine = layout::quarantine_directory(kNode);
  const auto names = sim_.disk->list(quarantine);
  ASSERT_THAT(names.value(), testing::ElementsAre(testing::EndsWith("-from_5.log")));
  EXPECT_EQ(sim_.disk->read_file(quarantine + "/" + names->front()), make_batch(Offset(5), {filler(5)}));
}

TEST_F(Witnessed, RecoveryWaitsForSpaceToKeepTheBatchesOfAFileThatIsGone) {
  ASSERT_TRUE(sim_.close());
  ASSERT_TRUE(sim_.open());
  ASSERT_TRUE(append(sim_.segment(), {filler(5)}));
  ASSERT_TRUE(sim_.wait_durable(sim_.segment()));
  sim_.crash(io::CrashModel::kLoseUnsynced);
  ASSERT_TRUE(sim_.disk->remove(file_));
  sim_.disk->set_capacity(1);
  const Status opened = sim_.open();
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, ErrorCode::kDiskFull);
  // Less than a start likes to have free.
  sim_.disk->set_capacity(limits::kMiB);
  expect_loss();
  const std::string quarantine = layout::quarantine_directory(kNode);
  const auto names = sim_.disk->list(quarantine);
  ASSERT_THAT(names.value(), testing::ElementsAre(testing::EndsWith("-from_5.log")));
  EXPECT_EQ(sim_.disk->read_file(quarantine + "/" + names->front()), make_batch(Offset(5), {filler(5)}));
}

TEST_F(Witnessed, NoLengthIsKeptOfASegmentThatIsSealedOrRemoved) {
  ASSERT_TRUE(append(sim_.segment(kSecond), {filler(0)}));
  for (const bool is_done : {false, true}) {
    ASSERT_TRUE(sim_.close());
    ASSERT_TRUE(sim_.open());
    EXPECT_EQ(read_lengths(*sim_.disk, layout::node_lengths(kNode)).value().size(), is_done ? 0U : 2U);
    sim_.segment().seal();
    ASSERT_TRUE(sim_.store->remove(kSecond));
    sim_.finish_writes();
  }
}

}  // namespace
}  // namespace walrus::storage::test
