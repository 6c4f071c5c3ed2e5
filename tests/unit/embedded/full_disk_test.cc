// An append that waits for space in the write-ahead log does not block calls that need no space.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <future>
#include <memory>
#include <optional>

#include "embedded/store_environment.h"
#include "tests/harness/eventually.h"
#include "tests/unit/embedded/holding_disk.h"
#include "tests/unit/embedded/open_store.h"

namespace walrus::test {
namespace {

class FullDisk : public testing::Test {
 protected:
  static constexpr std::size_t kLogFile = 1 << 20;

  /// The first record is in the log, there is no space for the second, and a third would need another segment.
  void SetUp() override {
    options_.segment_records = 2;
    storage::EngineOptions engine;
    engine.wal_file_bytes = kLogFile;
    auto opened = embedded::Opener::open(options_, {.disk = std::make_unique<HoldingDisk>(held_), .storage = engine});
    ASSERT_EQ(outcome(opened), "ok");
    store_ = *std::move(opened);
    topic_ = topic_of(*store_, "t");
    ASSERT_EQ(outcome(topic_->append(std::string(400 << 10, '0'))), "ok");
    ASSERT_EQ(outcome(store_->topic("t", second_)), "ok");
    const auto log = (directory_ / "data") / "default" / "shard_0" / "wal" / "000001.wal";
    ASSERT_TRUE(eventually([&] { return std::filesystem::file_size(log) == kLogFile; }));
    held_.fill_disk();
    append_later(std::string(700 << 10, '1'));
    ASSERT_TRUE(eventually([&] { return held_.refused_space() > 0; }));
  }

  void append_later(const std::string& value) {
    topic_->append_async(std::array{store::Record{.value = value}}, [](const auto&) {});
  }

  /// The outcome of a call that should not wait for space, or "waits for space" if it does.
  template <class Call>
  std::string outcome_without_space(Call call) {
    auto answer = std::async(std::launch::async, [&call] { return outcome(call()); });
    const bool waits = answer.wait_for(kTimeout) != std::future_status::ready;
    if (waits) held_.fill_disk(false);  // so that the test comes to its end
    return waits ? "waits for space" : answer.get();
  }

  HeldWrites held_;
  TempDir directory_;
  store::Options options_ = small_options(directory_);
  store::TopicOptions second_;  // when the second record is appended
  std::optional<store::Store> store_;
  std::optional<store::Topic> topic_;
};

TEST_F(FullDisk, KeepsNoStoreFromClosing) {
  EXPECT_NE(outcome_without_space([&] { return store_->close(); }), "waits for space");
  store::Store store = open_store(options_);
  EXPECT_EQ(store.find_topic("t")->stats()->end, 1u);
  EXPECT_EQ(outcome(store.find_topic("t")->append("goes on")), "ok");
}

TEST(BrokenDisk, FailsEveryAppendAndLetsNoneWait) {
  HeldWrites held;
  const TempDir directory;
  auto store = embedded::Opener::open(small_options(directory), {.disk = std::make_unique<HoldingDisk>(held)});
  ASSERT_EQ(outcome(store), "ok");
  store::Topic topic = topic_of(*store, "t");
  ASSERT_EQ(outcome(topic.append("kept")), "ok");
  held.break_disk();
  for (int attempt = 0; attempt < 5; ++attempt) {
    auto append = std::async(std::launch::async, [&] { return outcome(topic_of(*store, "t").append("refused")); });
    ASSERT_EQ(append.wait_for(kTimeout), std::future_status::ready) << attempt;
    EXPECT_NE(append.get(), "ok");
  }
}

class FullDiskWithoutFsync : public FullDisk {
 protected:
  FullDiskWithoutFsync() { second_.fsync = store::Fsync::kNever; }
};

TEST_F(FullDiskWithoutFsync, IsToldByTheCloseThatLosesWhatIsAcknowledged) {
  EXPECT_THAT(outcome_without_space([&] { return store_->close(); }), testing::HasSubstr("as the test wants"));
}

TEST_F(FullDisk, LetsATopicBeTrimmedThatWaitsForItsNextSegment) {
  append_later("2");
  EXPECT_EQ(outcome_without_space([&] { return topic_->trim(1); }), "ok");
  EXPECT_EQ(topic_->stats()->start, 1u);
}

TEST_F(FullDisk, LetsATopicBeRemovedThatIsBeingSealed) {
  auto sealed = std::async(std::launch::async, [&] { return outcome(topic_->seal()); });
  append_later("2");
  EXPECT_EQ(outcome_without_space([&] { return store_->remove_topic("t"); }), "ok");
  EXPECT_NE(sealed.get(), "ok");
}

TEST_F(FullDisk, GoesOnWhereItStoodWhenThereIsSpaceWhateverRetentionHasTriedMeanwhile) {
  append_later("2");
  store::Retention retention;
  retention.time = std::chrono::milliseconds(1);
  ASSERT_EQ(outcome(topic_->set_retention(retention)), "ok");
  // Retention tries every millisecond, on the loop on which the log asks for space every kStorageRetryInterval.
  const std::size_t refusals = held_.refused_space();
  ASSERT_TRUE(eventually([&] { return held_.refused_space() >= refusals + 2; }));
  held_.fill_disk(false);
  EXPECT_EQ(topic_->append("3").value(), 3u);
}

}  // namespace
}  // namespace walrus::test
