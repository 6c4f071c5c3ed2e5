#include "node/overload_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "io/sim/sim_loop.h"

namespace walrus::node {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

/// Keeps the window full, and waits with more.
class Backfill final : public io::Admission::Sender {
 public:
  explicit Backfill(io::Admission& admission) : Sender(admission), loop_(admission.loop()) { on_turn(); }

 private:
  void on_turn() override {
    while (admit(limits::kMiB)) {
    }
    progress_ = loop_.after(100ms, [this] { finish(limits::kMiB, 100ms); });
  }
  std::string name() const override { return "backfill"; }

  io::Loop& loop_;
  io::Timer progress_;
};

class OverloadWatchTest : public testing::Test {
 protected:
  void overload_for(io::Duration time) {
    if (!backfill_) backfill_.emplace(admission_);
    world_.run_for(time);
  }
  void rest_for(io::Duration time) {
    backfill_.reset();
    world_.run_for(time);
  }
  std::string warning() const {
    Problems problems;
    watch_.report(problems);
    return problems.list().empty() ? "" : problems.list().front().text();
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("shard");
  io::Admission admission_{loop_, {.target = 100ms, .max_bytes = limits::kMiB}};
  bool disk_has_queue_ = false;
  bool link_has_queue_ = false;
  const std::shared_ptr<io::NodeOverload> node_ = std::make_shared<io::NodeOverload>();
  OverloadWatch watch_{{admission_, [this] { return disk_has_queue_; }, [this] { return link_has_queue_; }, node_}};
  std::optional<Backfill> backfill_;
};

TEST_F(OverloadWatchTest, WarnsFromTheFifthSecondUntilTheLoadEnds) {
  disk_has_queue_ = true;
  overload_for(4s);
  EXPECT_EQ(warning(), "");
  overload_for(2s);
  EXPECT_THAT(warning(), HasSubstr("writers wait for its disk. The heaviest: backfill"));
  rest_for(1s);
  EXPECT_NE(warning(), "");
  rest_for(2s);
  EXPECT_EQ(warning(), "");
}

TEST_F(OverloadWatchTest, WarnsOfWritersThatWaitInFrontOfTheAdmission) {
  for (int tick = 0; tick < 60; ++tick) {
    admission_.note_senders_behind_link();
    watch_.tick(false);
    world_.run_for(100ms);
  }
  EXPECT_THAT(warning(), HasSubstr("its links to other nodes"));
  rest_for(4s);
  EXPECT_EQ(warning(), "");
}

TEST_F(OverloadWatchTest, CountsOnThroughAShortBreak) {
  link_has_queue_ = true;
  overload_for(3s);
  rest_for(1s);
  overload_for(1500ms);
  EXPECT_THAT(warning(), HasSubstr("its links to other nodes"));
}

TEST_F(OverloadWatchTest, CountsAnewAfterALongBreak) {
  overload_for(6s);
  rest_for(3s);
  overload_for(4s);
  EXPECT_EQ(warning(), "");
}

TEST_F(OverloadWatchTest, NamesAFullProcessorWithoutAQueue) {
  loop_.set_task_time(20ms);
  std::function<void()> work = [&] { loop_.post(work); };
  work();
  watch_.tick(true);
  world_.run_for(6s);
  EXPECT_THAT(warning(), HasSubstr("writers wait for its processors"));
  watch_.tick(false);
  world_.run_for(3s);
  EXPECT_EQ(warning(), "");
}

TEST_F(OverloadWatchTest, CountsTheWritersOfShardsWithoutAQueue) {
  const Backfill backfill(admission_);
  Problems of_shard;
  node_->note(loop_.now());
  watch_.report(of_shard);
  EXPECT_TRUE(of_shard.list().empty());
  Problems of_node;
  of_node.add(of_shard);
  of_node.add({ProblemKind::kOverloaded, "another shard is overloaded", "Wait."});
  EXPECT_THAT(of_node.list().front().text(), HasSubstr("The heaviest: backfill"));
}

}  // namespace
}  // namespace walrus::node
