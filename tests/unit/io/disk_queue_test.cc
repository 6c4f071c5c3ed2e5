// A request that is cut into pieces has the result of the whole request.
#include "io/disk_queue.h"

#include <gtest/gtest.h>

#include <list>
#include <memory>
#include <optional>
#include <string>

#include "io/random.h"
#include "io/sim/sim_disk.h"
#include "tests/fakes/sim_volume.h"
#include "tests/fakes/test_seed.h"

namespace walrus::io {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kPieceBytes = 4'096;

class CutRequests : public testing::Test {
 protected:
  Status write(std::string_view bytes) {
    std::optional<Status> result;
    queue_.write(DiskClass::kFlush, *file_, 0, bytes, [&](Status status) { result = std::move(status); });
    EXPECT_FALSE(result);
    world_.run_for(1s);
    return result.value();
  }
  std::uint64_t bytes_read() const {
    return scheduler_->figures().usage[std::to_underlying(DiskClass::kReads)].read_bytes;
  }

  SimWorld world_{1};
  SimLoop& loop_ = world_.make_loop("shard");
  SimDisk disk_{world_};
  std::unique_ptr<File> file_ = disk_.open("/file", {.mode = OpenOptions::Mode::kCreate}, &loop_).value();
  std::shared_ptr<DiskScheduler> scheduler_ =
      std::make_shared<DiskScheduler>(DiskSchedulerOptions{.piece_bytes = kPieceBytes});
  DiskQueue queue_{loop_, scheduler_};
};

TEST_F(CutRequests, RandomReadsOfSeveralShardsAndClassesGetTheFilesBytesUpToItsEnd) {
  const std::uint64_t seed = test_seed();
  SCOPED_TRACE(seed);
  Random random(seed);
  std::string content(20 * kPieceBytes + 7, '\0');
  for (char& byte : content) byte = static_cast<char>(random.next());
  ASSERT_TRUE(write(content));
  DiskQueue other(loop_, scheduler_);
  std::list<std::string> buffers;
  std::size_t ended = 0;
  for (int i = 0; i < 500; ++i) {
    const std::size_t position = random.below(content.size());
    std::string& buffer = buffers.emplace_back(random.below(10 * kPieceBytes), '\0');
    DiskQueue& queue = random.below(2) == 0 ? queue_ : other;
    queue.set_urgent_flush_bytes(random.below(8 * kPieceBytes));
    const auto check = [&, position](const Result<std::size_t>& read) {
      EXPECT_TRUE(buffer.substr(0, read.value()) == content.substr(position, buffer.size()));
      ++ended;
    };
    const auto disk_class = static_cast<DiskClass>(2 + random.below(kDiskClasses - 2));
    queue.read(disk_class, *file_, position, buffer.data(), buffer.size(), check, random.below(2) == 0);
    world_.run_for(random.between(Duration(0), Duration(1ms)));
  }
  world_.run_for(1min);
  EXPECT_EQ(ended, buffers.size());
}

TEST_F(CutRequests, AWriteFailsWithItsWorstPiece) {
  const std::string bytes(8 * kPieceBytes, 'x');
  disk_.set_capacity(2 * kPieceBytes);
  EXPECT_EQ(write(bytes).error().code, ErrorCode::kDiskFull);
  disk_.fail_nth(SimDisk::Operation::kWrite, 1);
  EXPECT_EQ(write(bytes).error().code, ErrorCode::kIo);
}

TEST_F(CutRequests, NoCallbackRunsAfterTheQueueIsClosed) {
  const std::string bytes(8 * kPieceBytes, 'x');
  const auto owned = std::make_shared<int>();
  for (int i = 0; i < 2; ++i) queue_.write(DiskClass::kFlush, *file_, 0, bytes, [owned](const Status&) { FAIL(); });
  queue_.close();
  EXPECT_EQ(owned.use_count(), 2) << "the callback of the write in flight keeps its memory";
  world_.run_for(1s);
  EXPECT_EQ(owned.use_count(), 1);
}

TEST_F(CutRequests, ASmallReadBringsAPieceIntoThePageCacheWhichThenCostsNothing) {
  ASSERT_TRUE(write(std::string(kPieceBytes, 'x')));
  testing_fakes::SimVolume volume(world_, disk_);
  const auto file = volume.open("/file", {}, &loop_).value();
  std::string read(16, '\0');
  for (std::size_t position = 0; position < read.size(); ++position) {
    queue_.read(DiskClass::kReads, *file, position, &read[position], 1, [](const auto&) {}, /*reads_on=*/true);
    world_.run_for(10ms);
  }
  EXPECT_EQ(read, std::string(16, 'x'));
  EXPECT_EQ(bytes_read(), kPieceBytes);
  EXPECT_EQ(volume.counts().operations, 1U);
}

}  // namespace
}  // namespace walrus::io
