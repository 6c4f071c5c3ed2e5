#include "backup/service/download_cache.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <random>
#include <string>
#include <vector>

#include "tests/fakes/test_seed.h"
#include "tests/unit/backup/backed_up_cluster.h"

namespace walrus::backup {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

class DownloadCacheTest : public BackedUpCluster {
 protected:
  static constexpr std::size_t kExtentBytes = 10'000;
  static constexpr std::size_t kBound = 25'000;  // two extents fit; one of them may be prefetched

  DownloadCacheTest() {
    objects_.refuses = [this](const object_store::Request& request) {
      requests_.push_back(request.key);
      return false;
    };
  }
  Extent extent(const std::string& key, std::size_t size = kExtentBytes) {
    const std::string bytes(size, key[0]);
    objects_.objects[key] = SharedBytes::copy_of(bytes);
    return {.key = key, .size = size, .crc = crc32c(bytes)};
  }
  void get(const Extent& wanted) {
    cache_.get(wanted, [this](const Result<SharedBytes>& bytes) { got_ += bytes ? bytes->view()[0] : '!'; });
    world_.run_for(100ms);
  }

  std::vector<std::string> requests_;
  std::string got_;  // a letter for each answer
  const Context context_ = context_for(objects_.on(world_, loop_));
  DownloadCache cache_{context_, kBound};
};

TEST_F(DownloadCacheTest, DownloadsOnceForAllWhoAsk) {
  EXPECT_TRUE(cache_.prefetch(extent("a")));
  EXPECT_FALSE(cache_.peek(extent("a")));
  get(extent("a"));
  get(extent("a"));
  EXPECT_EQ(got_, "aa");
  EXPECT_THAT(requests_, ElementsAre("a"));
  EXPECT_EQ(counters_.downloaded_bytes, kExtentBytes);
}

TEST_F(DownloadCacheTest, AReaderQueuesUntilAnotherIsDoneOrHasPausedForLong) {
  for (const char* key : {"a", "b", "c", "d"}) get(extent(key));
  EXPECT_EQ(got_, "ab");
  cache_.release(extent("b"));
  world_.run_for(100ms);
  EXPECT_EQ(got_, "abc");
  world_.run_for(1'600ms);
  EXPECT_EQ(got_, "abcd");
  EXPECT_FALSE(cache_.peek(extent("a")));
  EXPECT_TRUE(cache_.peek(extent("c")));
}

TEST_F(DownloadCacheTest, APrefetchLeavesSpaceForReadersAndGivesWayToThem) {
  EXPECT_TRUE(cache_.prefetch(extent("a")));
  EXPECT_FALSE(cache_.prefetch(extent("b")));
  get(extent("c"));
  get(extent("d"));
  EXPECT_EQ(got_, "cd");
  EXPECT_FALSE(cache_.peek(extent("a")));
}

TEST_F(DownloadCacheTest, AnExtentLargerThanTheBoundIsReadAlone) {
  get(extent("a"));
  get(extent("z", 2 * kBound));
  EXPECT_EQ(got_, "a");
  cache_.release(extent("a"));
  world_.run_for(100ms);
  EXPECT_EQ(got_, "az");
}

TEST_F(DownloadCacheTest, WrongBytesAreAFailureThatIsRememberedForASecond) {
  const Extent wanted = extent("a");
  objects_.objects["a"] = SharedBytes(std::string(kExtentBytes, 'x'));
  get(wanted);
  EXPECT_EQ(cache_.peek(wanted).value().error().code, ErrorCode::kUnavailable);
  get(extent("a"));
  world_.run_for(1s);
  get(extent("a"));
  EXPECT_EQ(got_, "!!a");
  EXPECT_THAT(requests_, ElementsAre("a", "a"));
  EXPECT_EQ(counters_.failures, 1U);
}

TEST_F(DownloadCacheTest, UnderFaultsEveryReaderIsAnsweredOnceWithinTheBound) {
  std::mt19937_64 random(test_seed());
  objects_.fault_rate = 0.2;
  std::size_t waiting = 0;
  world_.set_observer([this](const io::SimLoop&) { ASSERT_LE(counters_.cache_bytes, kBound); });
  for (int step = 0; step < 500; ++step) {
    const char letter = static_cast<char>('a' + random() % 8);
    const Extent one = extent({letter}, kExtentBytes / static_cast<std::size_t>(1 + letter % 4));
    const std::uint64_t choice = random() % 3;
    if (choice == 0) cache_.prefetch(one);
    if (choice == 1) cache_.release(one);
    if (choice == 2) {
      ++waiting;
      cache_.get(one, [&waiting, one, letter](const Result<SharedBytes>& bytes) {
        --waiting;
        EXPECT_TRUE(!bytes || bytes->view() == std::string(one.size, letter));
      });
    }
    world_.run_for(std::chrono::milliseconds(random() % 50));
  }
  world_.run_for(1min);
  EXPECT_EQ(waiting, 0U);
  EXPECT_GT(counters_.downloaded_bytes, 0U);
}

}  // namespace
}  // namespace walrus::backup
