#include "io/write_queue.h"

#include <gtest/gtest.h>

#include <chrono>
#include <semaphore>
#include <string>

#include "io/asio_loop.h"
#include "io/posix_disk.h"
#include "io/sim/sim_disk.h"
#include "io/sim/sim_loop.h"

namespace walrus::io {
namespace {

using namespace std::chrono_literals;

class WriteQueueTest : public testing::Test {
 protected:
  void add(char name, bool fails = false) {
    queue_.add(
        [this, name, fails]() -> Status {
          written_ += name;
          return fails ? fail(ErrorCode::kIo) : Status();
        },
        [this, name] { followed_ += name; });
  }

  SimWorld world_{1};
  SimDisk disk_{world_};
  std::string written_;
  std::string followed_;
  int notices_ = 0;
  WriteQueue queue_{world_.make_loop("node"), disk_, [this] { ++notices_; }};
};

TEST_F(WriteQueueTest, WritesInOrderAndNeverDuringAdd) {
  for (const char name : {'a', 'b', 'c'}) add(name);
  EXPECT_EQ(written_, "");
  world_.run_for(1s);
  EXPECT_EQ(written_, "abc");
  EXPECT_EQ(followed_, "abc");
  EXPECT_EQ(queue_.succeeded(), 3U);
}

TEST_F(WriteQueueTest, WritesNothingAfterAFailureUntilItIsCancelled) {
  add('a', true);
  add('b');
  EXPECT_FALSE(queue_.finish());
  add('c');
  world_.run_for(1s);
  EXPECT_EQ(notices_, 1);
  EXPECT_FALSE(queue_.cancel());
  add('d');
  EXPECT_TRUE(queue_.finish());
  EXPECT_EQ(written_, "ad");
  EXPECT_EQ(followed_, "d");
}

TEST_F(WriteQueueTest, CancelEndsOnlyTheWriteInFlight) {
  add('a');
  add('b');
  EXPECT_TRUE(queue_.cancel());
  world_.run_for(1s);
  EXPECT_EQ(written_, "a");
  EXPECT_EQ(followed_, "");
}

TEST(WriteQueueOnARealDisk, LetsTheLoopRunWhileAWriteBlocks) {
  AsioLoop loop("node");
  PosixDisk disk;
  std::binary_semaphore loop_has_run(0);
  int writes = 0;
  WriteQueue queue(loop, disk, [&] { loop.stop(); });
  loop.post([&] {
    queue.add([&] { return loop_has_run.try_acquire_for(30s) ? Status() : fail(ErrorCode::kTimedOut); });
    loop.post([&] {
      loop_has_run.release();
      for (int i = 0; i < 100; ++i) {
        queue.add([&] {
          ++writes;
          return Status();
        });
      }
      EXPECT_TRUE(queue.finish());
    });
  });
  loop.run();
  EXPECT_EQ(writes, 100);
}

}  // namespace
}  // namespace walrus::io
