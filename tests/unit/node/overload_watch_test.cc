#include "node/overload_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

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
  std::string warning(const std::vector<NodeId>& busy_nodes = {}) const {
    Problems problems;
    watch_.report(problems);
    name_busy_nodes(busy_nodes, problems);
    return problems.list().empty() ? "" : problems.list().front().text();
  }

  io::SimWorld world_{1};
  io::Admission admission_{world_.make_loop("shard"), {.target = 100ms, .max_bytes = limits::kMiB}};
  bool disk_has_queue_ = false;
  bool link_has_queue_ = false;
  OverloadWatch watch_{{admission_, [this] { return disk_has_queue_; }, [this] { return link_has_queue_; }}};
  std::optional<Backfill> backfill_;
};

TEST_F(OverloadWatchTest, WarnsFromTheFifthSecondUntilTheLoadEnds) {
  disk_has_queue_ = true;
  overload_for(4s);
  EXPECT_EQ(warning(), "");
  overload_for(2s);
  EXPECT_THAT(warning(), HasSubstr("writers wait for its disk. The heaviest: backfill"));
  rest_for(1s);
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

TEST_F(OverloadWatchTest, NamesBusyNodesOnlyIfNoOwnResourceIsFull) {
  EXPECT_EQ(warning({NodeId(2)}), "");
  overload_for(6s);
  EXPECT_THAT(warning(), HasSubstr("writers wait for other nodes"));
  EXPECT_THAT(warning({NodeId(2), NodeId(3)}),
              HasSubstr("the processors of node 2 and node 3. The heaviest: backfill"));
  disk_has_queue_ = true;
  overload_for(2s);
  EXPECT_THAT(warning({NodeId(2)}), HasSubstr("writers wait for its disk"));
}

}  // namespace
}  // namespace walrus::node
