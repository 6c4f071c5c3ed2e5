// The store inside a host program: the program's callbacks, log and exit.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <cstdlib>
#include <future>

#include "embedded/store_environment.h"
#include "tests/harness/eventually.h"
#include "tests/unit/embedded/holding_disk.h"
#include "tests/unit/embedded/open_store.h"

namespace walrus::test {
namespace {

const std::array kOneRecord{store::Record{.value = "x"}};

TEST(StoreInAProgram, KeepsHeaders) {
  const TempDir directory;
  const std::vector<store::Headers> written{{{"a", "1"}, {"a", ""}}, {}, {{"", "2"}}};
  {
    store::Store store = open_store(small_options(directory));
    for (const store::Headers& headers : written)
      ASSERT_TRUE(topic_of(store, "t").append({.value = "", .headers = headers}));
  }
  store::Store store = open_store(small_options(directory));
  const store::Records records = topic_of(store, "t").read(0, 1000).value();
  std::vector<store::Headers> found;
  for (const store::RecordView& record : records) found.push_back(records.headers(record));
  EXPECT_EQ(found, written);
  EXPECT_TRUE(records.headers({.value = "of none of them"}).empty());
  EXPECT_EQ(topic_of(store, "t").cursor("c")->next().value()->headers().at(0).second, "1");
}

TEST(StoreInAProgram, TryAppendIsRefusedWhileTheDiskHangsAndTheLogTellsOfItsFailure) {
  const TempDir directory;
  HeldWrites held;
  store::Options options = small_options(directory);
  options.staging_bytes = 1000;
  std::atomic<int> errors = 0;
  std::atomic<int> unanswered = 0;
  store::set_log([&](store::LogLevel level, std::string_view line) {
    if (level == store::LogLevel::kError && line.contains("as the test wants")) ++errors;
  });
  store::Store store = embedded::Opener::open(options, {.disk = std::make_unique<HoldingDisk>(held)}).value();
  store::Topic topic = topic_of(store, "t");
  held.hold("/wal/");
  store::Status taken;
  while ((taken = topic.try_append(kOneRecord, [&](const auto&) { --unanswered; }))) ++unanswered;
  EXPECT_EQ(taken.error().code, store::ErrorCode::kUnavailable);
  EXPECT_TRUE(eventually([&] { return held.count() > 0; }));
  held.fail();
  EXPECT_TRUE(eventually([&] { return unanswered == 0 && errors > 0; }));
  (void)store.close();
  store::set_log(nullptr);
}

TEST(StoreInAProgram, ADoneThatWaitsForItsStoreEndsTheProgram) {
  const TempDir directory;
  const auto in_done = [&](const std::function<void(store::Store&)>& call) {
    std::atomic<bool> returned = false;
    store::Store store = open_store(small_options(directory));
    topic_of(store, "t").append_async(kOneRecord, [&](const auto&) {
      call(store);
      returned = true;
    });
    eventually([&] { return returned.load(); });
  };
  const char* const sentence = "must not wait for its own store";
  EXPECT_DEATH(in_done([](store::Store& store) { (void)store.find_topic("t")->append("y"); }), sentence);
  EXPECT_DEATH(in_done([](store::Store& store) { (void)store.find_topic("t")->read(0, 100); }), sentence);
  EXPECT_DEATH(in_done([](store::Store& store) { (void)store.sync(); }), sentence);
  EXPECT_DEATH(in_done([](store::Store& store) { (void)store.close(); }), sentence);
}

TEST(StoreInAProgram, ExitClosesAStaticStoreAndWaitsForNoOther) {
  const TempDir first;
  const TempDir second;
  const auto program = [&] {
    static std::optional<store::Store> closed;
    closed = open_store(small_options(first));
    store::Store left = open_store(small_options(second));
    (void)topic_of(left, "t").append("durable");
    (void)closed->topic("t", {.fsync = store::Fsync::kNever})->append("in memory");
    std::exit(0);
  };
  EXPECT_EXIT(program(), testing::ExitedWithCode(0), "");
  for (const TempDir* directory : {&first, &second}) {
    store::Store store = open_store(small_options(*directory));
    EXPECT_EQ(topic_of(store, "t").stats()->end, 1u);
  }
}

TEST(StoreInAProgram, WhatWasMovedFromAnswersClosed) {
  const TempDir directory;
  store::Store store = open_store(small_options(directory));
  store::Topic topic = topic_of(store, "t");
  const std::pair taken(std::move(store), std::move(topic));
  // NOLINTBEGIN(bugprone-use-after-move)
  EXPECT_EQ(store.topic("t").error().code, store::ErrorCode::kClosed);
  EXPECT_EQ(topic.append("x").error().code, store::ErrorCode::kClosed);
  EXPECT_EQ(topic.reader(0).next().error().code, store::ErrorCode::kClosed);
  // NOLINTEND(bugprone-use-after-move)
}

}  // namespace
}  // namespace walrus::test
