// Records that a power cut or a failed write has lost. Later records get the same offsets. Readers and cursors that
// were past the lost records must find the new ones, a trim must not hide them, and no lost record may come back.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <filesystem>
#include <functional>
#include <future>
#include <latch>
#include <optional>
#include <thread>

#include "embedded/store_environment.h"
#include "tests/harness/eventually.h"
#include "tests/harness/idle_threads.h"
#include "tests/unit/embedded/disk_replay.h"
#include "tests/unit/embedded/holding_disk.h"
#include "tests/unit/embedded/open_store.h"
#include "tests/unit/embedded/recording_disk.h"

namespace walrus::test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

/// The first topic is in another log than the catalog, so the catalog's syncs do not make its records durable.
store::Options weak_options(const std::filesystem::path& root) {
  store::Options options;
  options.directory = (root / "data").string();
  options.shards = 2;
  options.fsync = store::Fsync::kNever;
  return options;
}

store::Store open_on(const store::Options& options, std::unique_ptr<io::Disk> disk) {
  auto opened = embedded::Opener::open(options, {.disk = std::move(disk)});
  if (!opened) throw std::runtime_error(opened.error().message());
  return *std::move(opened);
}

void append_all(store::Topic& topic, std::initializer_list<const char*> values) {
  for (const char* value : values) ASSERT_EQ(outcome(topic.append(value)), "ok");
}

class LostTail : public testing::Test {
 protected:
  /// Runs `program` on a new store, then cuts the power, losing what was not synced. Returns options for what is left.
  template <class Program>
  store::Options power_cut_after(Program program) {
    Recording recording;
    const store::Options options = weak_options(before_.path());
    store::Store store = open_on(options, std::make_unique<RecordingDisk>(recording, before_.path().string()));
    program(store);
    DiskReplay replay;
    for (const DiskEvent& event : recording.events()) replay.apply(event);
    materialize(replay.after_power_cut(io::CrashModel::kLoseUnsynced, 1), after_.path());
    EXPECT_EQ(outcome(store.close()), "ok");
    return weak_options(after_.path());
  }

  const TempDir directory_;

 private:
  const TempDir before_;
  const TempDir after_;
};

TEST_F(LostTail, ACursorThatWasPastItGoesBackToTheEnd) {
  const auto options = power_cut_after([](store::Store& store) {
    store::Topic topic = topic_of(store, "t");
    append_all(topic, {"0", "1", "2", "3"});
    store::Cursor cursor = topic.cursor("c").value();
    for (int i = 0; i < 4; ++i) ASSERT_TRUE(cursor.next().value());
  });
  for (const char* value : {"after the cut", "after a second start"}) {
    store::Store store = open_store(options);
    EXPECT_THAT(store.damage(), IsEmpty());
    store::Topic topic = store.find_topic("t").value();
    const auto stats = topic.stats().value();
    ASSERT_LT(stats.end, 4u) << "nothing was lost";
    store::Cursor cursor = topic.cursor("c").value();
    EXPECT_EQ(cursor.position(), stats.end);
    append_all(topic, {value});
    const auto next = cursor.next();
    ASSERT_TRUE(next && *next) << outcome(next);
    EXPECT_EQ((*next)->value(), value);
  }
}

TEST_F(LostTail, ATrimBeginsNothingThatAPowerCutCouldTakeAway) {
  const auto options = power_cut_after([](store::Store& store) {
    store::Topic topic = topic_of(store, "t");
    append_all(topic, {"0", "1", "2", "3"});
    ASSERT_EQ(outcome(topic.trim(3)), "ok");
  });
  std::vector<std::string> expected{"3"};
  for (const char* value : {"after the cut", "after a second start"}) {
    store::Store store = open_store(options);
    EXPECT_THAT(store.damage(), IsEmpty());
    store::Topic topic = store.find_topic("t").value();
    const auto stats = topic.stats().value();
    EXPECT_EQ(stats.start, 3u);
    EXPECT_EQ(stats.end, 3 + expected.size()) << "nothing was lost";
    expected.emplace_back(value);
    EXPECT_EQ(topic.append(value).value(), stats.end);
    EXPECT_EQ(values_from(topic, 3), expected);
    EXPECT_EQ(topic.read(2, 1).error().code, store::ErrorCode::kOutOfRange);
  }
}

TEST_F(LostTail, ATrimHidesNothingThatIsAppendedInPlaceOfWhatItMeant) {
  HeldWrites held;
  store::Store store = open_on(weak_options(directory_.path()), std::make_unique<HoldingDisk>(held));
  store::Topic topic = topic_of(store, "t");
  append_all(topic, {"0", "1"});
  ASSERT_EQ(outcome(store.sync()), "ok");
  held.hold("shard_1/wal");
  append_all(topic, {"lost", "lost, too"});
  EXPECT_TRUE(eventually([&] { return held.count() > 0; }));
  std::thread trimmer([&] { (void)topic.trim(4); });
  EXPECT_TRUE(eventually([&] { return topic.stats()->start == 2; }));  // the rest of the trim waits for the log
  held.fail();
  trimmer.join();
  auto offset = topic.append("instead");
  while (!offset) offset = topic.append("instead");
  ASSERT_EQ(outcome(store.sync()), "ok");
  EXPECT_THAT(values_from(topic, *offset), ElementsAre("instead"));
}

/// The parameter is the store's fsync policy; the topic's policy is kNever. A cursor has taken two records that the
/// disk then refused, and others were appended under their offsets.
class RefusedTail : public testing::TestWithParam<store::Fsync> {
 protected:
  RefusedTail() { options_.fsync = GetParam(); }
  void SetUp() override {
    store_ = open_on(options_, std::make_unique<HoldingDisk>(held_));
    store::Topic topic = store_->topic("t", {.fsync = store::Fsync::kNever}).value();
    append_all(topic, {"0", "1"});
    ASSERT_EQ(outcome(store_->sync()), "ok");
    held_.hold("shard_1/wal");
    append_all(topic, {"refused", "refused too"});
    cursor_ = topic.cursor("c").value();
    for (int i = 0; i < 4; ++i) ASSERT_TRUE(cursor_->next().value());
    held_.fail();
    // Appends are lost, too, until the store knows of the failure. The first call after that gets the error, and
    // appends nothing.
    auto offset = topic.append("instead");
    while (!offset || *offset != 2) offset = topic.append("instead");
    append_all(topic, {"and more", "and more", "and more"});
  }

  static void expect_next(store::Cursor& cursor, const char* value) {
    const auto next = cursor.next();
    ASSERT_TRUE(next && *next) << outcome(next);
    EXPECT_EQ((*next)->value(), value);
  }

  const TempDir root_;
  HeldWrites held_;
  store::Options options_ = weak_options(root_.path());
  std::optional<store::Store> store_;
  std::optional<store::Cursor> cursor_;
};
INSTANTIATE_TEST_SUITE_P(Policies, RefusedTail, testing::Values(store::Fsync::kNever, store::Fsync::kAlways),
                         [](const auto& policy) { return policy.param == store::Fsync::kNever ? "weak" : "strict"; });

TEST_P(RefusedTail, ACursorThatHasReadItGoesBack) {
  expect_next(*cursor_, "instead");
  EXPECT_EQ(outcome(store_->close()), "ok");
  store_ = open_store(options_);
  EXPECT_EQ(store_->find_topic("t")->cursor("c")->position(), 3u);
  EXPECT_THAT(values_from(*store_->find_topic("t"), 0),
              ElementsAre("0", "1", "instead", "and more", "and more", "and more"));
}

TEST_P(RefusedTail, ACursorThatIsNotUsedAgainGoesBackWhenTheStoreIsClosed) {
  EXPECT_EQ(outcome(store_->close()), "ok");
  store_ = open_store(options_);
  store::Cursor cursor = store_->find_topic("t")->cursor("c").value();
  expect_next(cursor, "instead");
}

TEST_P(RefusedTail, ACursorThatIsNotUsedAgainHasGoneBackWhenTheProgramIsKilled) {
  ASSERT_EQ(outcome(store_->sync()), "ok");
  const TempDir elsewhere;
  store::Store store = open_replica(options_, elsewhere);
  store::Cursor cursor = store.find_topic("t")->cursor("c").value();
  expect_next(cursor, "instead");
}

TEST_P(RefusedTail, ACursorGoesBackBeforeItIsCommitted) {
  EXPECT_EQ(outcome(cursor_->commit()), "ok");
  EXPECT_EQ(cursor_->position(), 2u);
  expect_next(*cursor_, "instead");
}

TEST_P(RefusedTail, ACursorThatCannotSeekGoesBackAllTheSame) {
  EXPECT_NE(outcome(cursor_->seek(1000)), "ok");
  expect_next(*cursor_, "instead");
}

TEST_F(LostTail, IsToldThoughThePolicyHasBecomeStricterMeanwhile) {
  for (const store::Fsync of_store : {store::Fsync::kAlways, store::Fsync::kNever}) {
    const TempDir root;
    HeldWrites held;
    store::Options options = weak_options(root.path());
    options.fsync = of_store;
    store::Store store = open_on(options, std::make_unique<HoldingDisk>(held));
    store::Topic topic = store.topic("t", {.fsync = store::Fsync::kNever}).value();
    append_all(topic, {"0", "1"});
    ASSERT_EQ(outcome(store.sync()), "ok");
    held.hold("shard_1/wal");
    append_all(topic, {"refused", "refused too"});
    store::Cursor cursor = topic.cursor("c").value();
    for (int i = 0; i < 4; ++i) ASSERT_TRUE(cursor.next().value());
    ASSERT_EQ(outcome(store.topic("t", {.fsync = store::Fsync::kAlways})), "ok");
    EXPECT_EQ(topic.stats()->end, 4u) << "what append() has returned for is seen";
    EXPECT_TRUE(eventually([&] { return held.count() > 0; }));
    held.fail();
    EXPECT_NE(outcome(store.sync()), "ok");
    EXPECT_EQ(topic.append("instead").value(), 2u);
    const auto next = cursor.next();
    ASSERT_TRUE(next && *next) << outcome(next);
    EXPECT_EQ((*next)->value(), "instead");
  }
}

/// A new store in which the writes to the log can be held back and failed.
struct HeldStore {
  HeldStore() {
    store::Options options;
    options.directory = root.path().string();
    store = open_on(options, std::make_unique<HoldingDisk>(held));
    topic = topic_of(*store, "t");
  }

  /// Appends a record whose write fails, after `meanwhile`.
  void append_refused(const std::function<void()>& meanwhile = [] {}) {
    held.hold("/wal");
    std::latch answered(1);
    topic->append_async(std::array{store::Record{.value = "refused"}}, [&](const auto&) { answered.count_down(); });
    EXPECT_TRUE(eventually([&] { return held.count() > 0; }));
    meanwhile();
    held.fail();
    answered.wait();
  }

  const TempDir root;
  HeldWrites held;
  std::optional<store::Store> store;
  std::optional<store::Topic> topic;
};

TEST_F(LostTail, IsToldByCloseWhenNoOtherCallHasToldOfIt) {
  for (const bool closing : {false, true}) {
    HeldStore on;
    ASSERT_EQ(outcome(on.store->topic("t", {.fsync = store::Fsync::kNever})), "ok");
    on.held.hold("/wal");
    append_all(*on.topic, {"lost"});
    ASSERT_EQ(on.topic->stats()->end, 1u);  // the log has it
    EXPECT_TRUE(eventually([&] { return on.held.count() > 0; }));
    std::thread disk([&] {
      EXPECT_TRUE(other_threads_become_idle());  // close() waits for the log, if it was called
      on.held.fail();
    });
    if (!closing) disk.join();
    EXPECT_NE(outcome(on.store->close()), "ok") << closing;
    if (closing) disk.join();
  }
}

TEST_F(LostTail, IsToldByCloseThoughSomebodyElseHearsOfTheFailureFirst) {
  HeldStore on;
  auto careless = on.store->topic("careless", {.fsync = store::Fsync::kNever});
  ASSERT_TRUE(careless);
  on.held.hold("/wal");
  on.topic->append_async(std::array{store::Record{.value = "awaited"}}, [](const auto&) {});
  append_all(*careless, {"lost"});
  ASSERT_EQ(careless->stats()->end, 1u);
  EXPECT_TRUE(eventually([&] { return on.held.count() > 0; }));
  std::thread disk([&] {
    EXPECT_TRUE(other_threads_become_idle());  // close() waits for the log
    on.held.fail();
  });
  EXPECT_NE(outcome(on.store->close()), "ok");
  disk.join();
}

TEST_F(LostTail, WhoWaitsForTheDiskDoesSoThoughThePolicyHasBecomeWeakerMeanwhile) {
  HeldStore on;
  // The store's thread is kept busy, so that the policy changes between the append and its way into the log.
  std::latch busy(1);
  std::latch go_on(1);
  on.topic->append_async(std::array{store::Record{.value = "0"}}, [&](const auto&) {
    busy.count_down();
    go_on.wait();
  });
  busy.wait();
  std::thread changing([&] { EXPECT_EQ(outcome(on.store->topic("t", {.fsync = store::Fsync::kNever})), "ok"); });
  EXPECT_TRUE(other_threads_become_idle());  // `changing` has sent its request, and waits for the answer
  on.held.hold("/wal");
  std::promise<std::string> answer;
  on.topic->append_async(std::array{store::Record{.value = "refused"}},
                         [&](const auto& offset) { answer.set_value(outcome(offset)); });
  go_on.count_down();
  EXPECT_TRUE(eventually([&] { return on.held.count() > 0; }));
  on.held.fail();
  EXPECT_NE(answer.get_future().get(), "ok");
  changing.join();
}

TEST_F(LostTail, ASegmentThatHasKeptNothingIsRemovedByTrimAndRetention) {
  for (const bool trim : {true, false}) {
    HeldStore on;
    store::Topic& topic = *on.topic;
    on.append_refused();
    append_all(topic, {"0"});
    ASSERT_EQ(topic.stats()->segments, 2u);
    EXPECT_EQ(outcome(trim ? topic.trim(0) : topic.set_retention({.records = 1000})), "ok");
    EXPECT_EQ(topic.stats()->segments, 1u);
    EXPECT_THAT(values_from(topic, 0), ElementsAre("0"));
  }
}

TEST_F(LostTail, RecordsThatHaveFailedDoNotComeBackWithLaterOnes) {
  HeldStore on;
  HeldWrites& held = on.held;
  store::Topic& topic = *on.topic;
  held.hold("/wal");
  // As many large records as the log writes at a time, and one record that the log has not taken yet.
  constexpr std::size_t kLarge = 2 * limits::kWalWritesInFlight;
  std::latch answered(kLarge + 1);
  std::atomic<int> written = 0;
  const auto count = [&](const store::Result<std::uint64_t>& offset) {
    if (offset) ++written;
    answered.count_down();
  };
  const std::string large(600 << 10, 'x');
  for (std::size_t i = 0; i < kLarge; ++i) topic.append_async(std::array{store::Record{.value = large}}, count);
  while (held.count() < limits::kWalWritesInFlight) std::this_thread::yield();
  topic.append_async(std::array{store::Record{.value = "not taken"}}, count);
  held.fail();
  answered.wait();
  const auto offset = topic.append("later");
  ASSERT_EQ(outcome(offset), "ok");
  EXPECT_EQ(*offset, static_cast<std::uint64_t>(written));
  EXPECT_THAT(values_from(topic, *offset), ElementsAre("later"));
}

TEST_F(LostTail, ASegmentThatCannotBeOpenedOnceIsTriedAgain) {
  const TempDir root;
  HeldWrites held;
  store::Options options;
  options.directory = root.path().string();
  options.segment_records = 1;
  {
    store::Store store = open_on(options, std::make_unique<HoldingDisk>(held));
    store::Topic topic = topic_of(store, "t");
    append_all(topic, {"0"});
    held.refuse_open("topics/1/1.log");
    EXPECT_NE(outcome(topic.append("refused")), "ok");
    append_all(topic, {"1", "2"});
  }
  store::Store store = open_store(options);
  EXPECT_THAT(store.damage(), IsEmpty());
  EXPECT_THAT(values_from(store.find_topic("t").value(), 0), ElementsAre("0", "1", "2"));
}

TEST_F(LostTail, ASecondFailureBeforeTheNextSegmentIsOpenChangesNoOffset) {
  HeldStore on;
  store::Topic& topic = *on.topic;
  append_all(topic, {"0"});
  on.append_refused([&] { on.held.refuse_open("topics/1/1.log"); });
  EXPECT_NE(outcome(topic.append("refused, too")), "ok");
  EXPECT_EQ(topic.append("1").value(), 1u);
  EXPECT_THAT(values_from(topic, 0), ElementsAre("0", "1"));
}

/// Three segments of a record each, of which the second is lost or in the way.
class LostSegment : public testing::Test {
 protected:
  LostSegment() {
    options_.directory = root_.path().string();
    options_.segment_records = 1;
    store::Store store = open_store(options_);
    store::Topic topic = topic_of(store, "t");
    append_all(topic, {"0", "1", "2"});
  }

  static void expect_no_reader_steps_over_it(store::Store& store) {
    EXPECT_THAT(store.damage(), testing::SizeIs(1));
    store::Topic topic = store.find_topic("t").value();
    EXPECT_EQ(topic.read(1, 1).error().code, store::ErrorCode::kCorrupt);
    store::Cursor cursor = topic.cursor("c").value();
    EXPECT_EQ((*cursor.next().value()).value(), "0");
    EXPECT_EQ(cursor.next().error().code, store::ErrorCode::kCorrupt);
    EXPECT_EQ(cursor.position(), 1u);
    EXPECT_THAT(values_from(topic, 2), ElementsAre("2"));
  }

  const TempDir root_;
  store::Options options_;
};

TEST_F(LostSegment, WhoseFileIsGoneIsToldAndNotSteppedOver) {
  const auto file = root_ / "default/topics/1/1.log";
  ASSERT_TRUE(std::filesystem::remove(file)) << file;
  store::Store store = open_store(options_);
  expect_no_reader_steps_over_it(store);
}

TEST_F(LostSegment, ThatCannotBeOpenedNowIsWholeTheNextTime) {
  {
    HeldWrites held;
    held.refuse_open("topics/1/1.log");
    store::Store store = open_on(options_, std::make_unique<HoldingDisk>(held));
    expect_no_reader_steps_over_it(store);
  }
  store::Store store = open_store(options_);
  EXPECT_THAT(store.damage(), IsEmpty());
  EXPECT_EQ((*store.find_topic("t")->cursor("c")->next().value()).value(), "1");
}

TEST_F(LostSegment, ThatCannotBeRemovedNowIsRemovedWithItsTopicAllTheSame) {
  const auto file = root_ / "default/topics/1/1.log";
  HeldWrites held;
  store::Store store = open_on(options_, std::make_unique<HoldingDisk>(held));
  held.refuse_removal("topics/1/1.log");
  EXPECT_EQ(outcome(store.remove_topic("t")), "ok");
  store::Topic anew = topic_of(store, "t");
  append_all(anew, {"new"});
  EXPECT_THAT(values_from(anew, 0), ElementsAre("new"));
  EXPECT_EQ(outcome(store.close()), "ok");
  ASSERT_TRUE(std::filesystem::exists(file));
  held.refuse_removal("topics/1/1.log");
  store = open_on(options_, std::make_unique<HoldingDisk>(held));  // a failed removal does not prevent opening
  EXPECT_EQ(outcome(store.close()), "ok");
  ASSERT_TRUE(std::filesystem::exists(file));
  const store::Store again = open_store(options_);
  EXPECT_FALSE(std::filesystem::exists(file.parent_path())) << "the next start removes it";
}

TEST_F(LostTail, AReaderOfAClosedStoreIsTold) {
  store::Store store = open_on(weak_options(directory_.path()), std::make_unique<io::PosixDisk>());
  store::Topic topic = topic_of(store, "t");
  append_all(topic, {"0"});
  auto begun = topic.reader(0);
  ASSERT_TRUE(begun.next());
  auto fresh = topic.reader(0);
  EXPECT_EQ(outcome(store.close()), "ok");
  EXPECT_EQ(begun.next().error().code, store::ErrorCode::kClosed);
  EXPECT_EQ(fresh.next().error().code, store::ErrorCode::kClosed);
}

}  // namespace
}  // namespace walrus::test
