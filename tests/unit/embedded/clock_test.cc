// Retention by time while the system clock is wrong. This program has its own system clock, which overrides the C
// library's.
#include <gtest/gtest.h>
#include <sys/syscall.h>

#include <atomic>
#include <ctime>
#include <unistd.h>

#include "tests/harness/eventually.h"
#include "tests/unit/embedded/open_store.h"

namespace {
std::atomic<std::int64_t> seconds_ahead{0};
}

extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  const long result = syscall(SYS_clock_gettime, clock, time);
  if (clock == CLOCK_REALTIME) time->tv_sec += seconds_ahead;
  return static_cast<int>(result);
}

namespace walrus::test {
namespace {

using namespace std::chrono_literals;

constexpr std::int64_t kMonth = 30 * 24 * 3600;

class ClockTest : public testing::Test {
 protected:
  ClockTest() { seconds_ahead = 0; }
  ~ClockTest() override { seconds_ahead = 0; }

  static void fill(store::Topic& topic) {
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(topic.append("x"));
    ASSERT_TRUE(topic.seal());
  }
  static std::uint64_t records(const store::Topic& topic) { return topic.stats().value().records; }

  TempDir directory_;
  store::Options options_ = small_options(directory_);
};

TEST_F(ClockTest, TheProgramHasAClockOfItsOwn) {
  const auto before = std::chrono::system_clock::now();
  seconds_ahead = kMonth;
  EXPECT_GE(std::chrono::system_clock::now() - before, 29 * 24h);
}

TEST_F(ClockTest, AClockThatJumpsAheadDeletesNothing) {
  store::Store store = open_store(options_);
  store::Topic topic = topic_of(store, "t");
  ASSERT_TRUE(topic.set_retention({.time = 7 * 24h}));
  fill(topic);
  seconds_ahead = kMonth;
  fill(topic);  // a roll applies retention
  EXPECT_EQ(records(topic), 20u);
}

TEST_F(ClockTest, AClockThatIsWrongWhenTheStoreIsOpenedDeletesNothing) {
  {
    store::Store store = open_store(options_);
    store::Topic topic = topic_of(store, "t");
    ASSERT_TRUE(topic.set_retention({.time = 7 * 24h}));
    fill(topic);
    ASSERT_TRUE(store.close());
  }
  seconds_ahead = kMonth;
  store::Store store = open_store(options_);
  store::Topic topic = topic_of(store, "t");
  fill(topic);
  EXPECT_EQ(records(topic), 20u);
}

TEST_F(ClockTest, TimeInWhichTheStoreWasClosedCountsFromTheNextOpeningOn) {
  for (int opening = 0; opening < 3; ++opening) {
    store::Store store = open_store(options_);
    store::Topic topic = topic_of(store, "t");
    if (opening == 0) {
      ASSERT_TRUE(topic.set_retention({.time = 7 * 24h}));
      fill(topic);
    }
    if (opening < 2) {
      EXPECT_EQ(records(topic), 10u) << opening;
    } else {
      EXPECT_TRUE(eventually([&] { return records(topic) == 0; }));
    }
    ASSERT_TRUE(store.close());
    seconds_ahead += kMonth;
  }
}

TEST_F(ClockTest, RecordsFromTheFutureGoWhenTheyAreOldEnough) {
  store::Store store = open_store(options_);
  store::Topic topic = topic_of(store, "t");
  ASSERT_TRUE(topic.set_retention({.time = 50ms}));
  seconds_ahead = kMonth;
  fill(topic);
  seconds_ahead = 0;
  EXPECT_TRUE(eventually([&] { return records(topic) == 0; }));
}

}  // namespace
}  // namespace walrus::test
