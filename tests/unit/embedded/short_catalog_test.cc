// A catalog that has lost its end, as after a copy that ran out of space: the store does not open, and no file changes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>

#include "tests/harness/temp_dir.h"
#include "tests/unit/embedded/open_store.h"
#include "walrus/store.h"

namespace walrus::test {
namespace {

class ShortCatalog : public testing::Test {
 protected:
  ShortCatalog() { options_.segment_records = 10; }

  static void append_records(store::Store& store, const std::string& topic, int count) {
    for (int i = 0; i < count; ++i) ASSERT_EQ(outcome(topic_of(store, topic).append(std::to_string(i))), "ok");
  }
  void append_and_close(const std::string& topic, int count) {
    store::Store store = open_store(options_);
    append_records(store, topic, count);
  }

  std::filesystem::path root() const { return std::filesystem::path(options_.directory) / "default"; }
  std::filesystem::path catalog() const { return root() / "topics/0/1.log"; }

  /// The contents of the files by path, except for the lock file, which has the process id.
  std::map<std::string, std::string> files() const {
    std::map<std::string, std::string> contents;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root())) {
      if (entry.path().filename() != "lock") contents[entry.path()] = entry.is_directory() ? "" : read_file(entry);
    }
    return contents;
  }

  void expect_refusal(const std::string& cause) {
    const auto before = files();
    const auto opened = store::Store::open(options_);
    ASSERT_FALSE(opened);
    EXPECT_EQ(opened.error().code, store::ErrorCode::kCorrupt);
    EXPECT_THAT(opened.error().message(), testing::HasSubstr(cause));
    EXPECT_THAT(opened.error().message(), testing::HasSubstr("walrus-cli export " + root().string()));
    EXPECT_TRUE(files() == before) << "a file has changed";
  }

  TempDir directory_;
  store::Options options_ = small_options(directory_);
};

TEST_F(ShortCatalog, ThatIsEmptyOrMissingIsRefusedUntilItIsPutBack) {
  append_and_close("a", 25);
  std::filesystem::copy(catalog(), directory_ / "saved");
  std::filesystem::resize_file(catalog(), 0);
  expect_refusal("is missing or empty");
  std::filesystem::remove(catalog());
  expect_refusal("is missing or empty");
  std::filesystem::copy(directory_ / "saved", catalog());
  store::Store store = open_store(options_);
  EXPECT_EQ(values_from(topic_of(store, "a"), 0).size(), 25u);
}

TEST_F(ShortCatalog, ThatLacksATopicIsRefused) {
  append_and_close("a", 5);
  const std::uintmax_t size = std::filesystem::file_size(catalog());
  append_and_close("b", 5);
  std::filesystem::resize_file(catalog(), size);
  expect_refusal("topics/2/0.log (unknown segments: 1)");
}

TEST_F(ShortCatalog, ThatLacksASegmentIsRefusedWhereverItIsCut) {
  append_and_close("a", 25);
  std::uintmax_t size = std::filesystem::file_size(catalog()) - 1;
  std::filesystem::resize_file(catalog(), size);
  expect_refusal("topics/1/2.log (unknown segments: 1)");
  while (size-- > 0) {
    std::filesystem::resize_file(catalog(), size);
    ASSERT_THAT(outcome(store::Store::open(options_)), testing::HasSubstr("it does not know")) << size;
  }
}

TEST_F(ShortCatalog, IsRefusedBeforeRecoveryEmptiesTheWriteAheadLog) {
  append_and_close("a", 5);
  const TempDir killed;
  {
    store::Store store = open_store(options_);
    append_records(store, "b", 5);
    std::filesystem::copy(options_.directory, killed / "data", std::filesystem::copy_options::recursive);
  }
  options_.directory = (killed / "data").string();
  std::filesystem::rename(catalog(), killed / "saved");
  expect_refusal("catalog");
  std::filesystem::rename(killed / "saved", catalog());
  store::Store store = open_store(options_);
  EXPECT_EQ(values_from(store.find_topic("b").value(), 0).size(), 5u);
}

TEST_F(ShortCatalog, IsNotSuspectedForFilesWhoseRemovalIsRecorded) {
  append_and_close("trimmed", 25);
  append_and_close("removed", 5);
  std::filesystem::copy(root() / "topics", directory_ / "saved", std::filesystem::copy_options::recursive);
  {
    store::Store store = open_store(options_);
    ASSERT_EQ(outcome(topic_of(store, "trimmed").trim(10)), "ok");
    ASSERT_EQ(outcome(store.remove_topic("removed")), "ok");
  }
  std::filesystem::copy(directory_ / "saved/1/0.log", root() / "topics/1");
  std::filesystem::copy(directory_ / "saved/2", root() / "topics/2");
  store::Store store = open_store(options_);
  EXPECT_FALSE(std::filesystem::exists(root() / "topics/1/0.log"));
  EXPECT_FALSE(std::filesystem::exists(root() / "topics/2"));
  EXPECT_EQ(values_from(topic_of(store, "trimmed"), 10).size(), 15u);
}

}  // namespace
}  // namespace walrus::test
