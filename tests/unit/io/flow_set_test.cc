#include "io/flow_set.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <utility>
#include <vector>

#include "io/shard_directory.h"
#include "io/sim/sim_loop.h"
#include "tests/fakes/test_seed.h"

namespace walrus::io {
namespace {

using namespace std::chrono_literals;

class FlowSetTest : public testing::Test {
 protected:
  /// Gives `value` after that many milliseconds.
  Flow<Result<int>> slowly(int value) {
    ++begun_;
    most_in_flight_ = std::max(most_in_flight_, begun_ - ended_);
    co_await delay(loop_, std::chrono::milliseconds(value));
    ++ended_;
    co_return value;
  }
  Flow<> work(int milliseconds) { (void)co_await slowly(milliseconds); }
  Flow<> await_in(FlowSet& set, int value, int& result) { result = (co_await set.run(slowly(value))).value_or(-1); }
  template <class T>
  std::optional<T> result_of(Flow<T> flow) {
    std::optional<T> result;
    RunningFlow running;
    running.start(then(std::move(flow), [&](T value) { result.emplace(std::move(value)); }));
    world_.run_for(1min);
    return result;
  }

  SimWorld world_{1};
  SimLoop& loop_ = world_.make_loop("node");
  std::size_t begun_ = 0;
  std::size_t ended_ = 0;
  std::size_t most_in_flight_ = 0;
};

TEST_F(FlowSetTest, KeepsEachFlowUntilItEnds) {
  FlowSet set;
  set.start(work(20));
  set.start(work(10));
  RunningFlow stop;
  stop.start(set.await_empty());
  world_.run_for(15ms);
  EXPECT_EQ(set.size(), 1U);
  EXPECT_TRUE(stop.in_flight());
  world_.run_for(10ms);
  EXPECT_TRUE(set.empty());
  EXPECT_FALSE(stop.in_flight());
}

TEST_F(FlowSetTest, CancelsItsFlowsWhenItIsDestroyed) {
  auto set = std::make_unique<FlowSet>();
  set->start(work(20));
  set->start(slowly(10), [&](const Result<int>&) { set.reset(); });
  world_.run_for(1s);
  EXPECT_EQ(ended_, 1U);
}

TEST_F(FlowSetTest, RefusesAFlowBeyondItsCapacityWithoutBeginningIt) {
  FlowSet set(1);
  std::vector<Result<int>> results;
  const auto note = [&](Result<int> result) { results.push_back(std::move(result)); };
  set.start(slowly(1), note);
  set.start(slowly(2), note);
  world_.run_for(1s);
  set.start(slowly(3), note);
  world_.run_for(1s);
  ASSERT_EQ(results.size(), 3U);
  EXPECT_EQ(results[0].error().code, ErrorCode::kOverloaded);
  EXPECT_EQ(results[1], 1);
  EXPECT_EQ(results[2], 3);
  EXPECT_EQ(begun_, 2U);
}

TEST_F(FlowSetTest, FinishesAFlowWhoseCallerIsCancelled) {
  FlowSet set;
  int kept = 0;
  int cancelled = 0;
  RunningFlow staying;
  RunningFlow leaving;
  staying.start(await_in(set, 5, kept));
  leaving.start(await_in(set, 7, cancelled));
  leaving.cancel();
  world_.run_for(1s);
  EXPECT_EQ(ended_, 2U);
  EXPECT_EQ(kept, 5);
  EXPECT_EQ(cancelled, 0);
}

TEST_F(FlowSetTest, ForEachBeginsAllItemsInOrderWithinItsConcurrency) {
  std::mt19937_64 random(test_seed());
  for (int round = 0; round < 200; ++round) {
    const std::size_t count = random() % 40;
    const std::size_t concurrency = 1 + random() % 8;
    begun_ = ended_ = most_in_flight_ = 0;
    const auto item = [&](std::size_t i) {
      EXPECT_EQ(i, begun_);
      return work(static_cast<int>(random() % 5));
    };
    EXPECT_EQ(result_of(for_each(loop_, count, concurrency, item)), true);
    EXPECT_EQ(ended_, count);
    EXPECT_EQ(most_in_flight_, std::min(count, concurrency));
  }
}

TEST_F(FlowSetTest, ForEachLetsTheLoopRunBetweenItemsThatDoNotWait) {
  std::size_t done = 0;
  std::size_t seen_by_others = 0;
  loop_.post([&] { seen_by_others = done; });
  EXPECT_EQ(result_of(for_each(loop_, 100, 8, [&](std::size_t) { ++done; })), true);
  EXPECT_EQ(seen_by_others, 8U);
  EXPECT_EQ(done, 100U);
}

TEST_F(FlowSetTest, ForEachThatIsToldToStopFinishesTheItemsInFlight) {
  const auto item = [&](std::size_t i) { return work(static_cast<int>(1 + i)); };
  EXPECT_EQ(result_of(for_each(loop_, 100, 4, item, [] { return false; })), false);
  EXPECT_EQ(begun_, 4U);
  EXPECT_EQ(ended_, 4U);
}

TEST_F(FlowSetTest, WhenAllGivesResultsInTheOrderOfTheItems) {
  const auto item = [&](std::size_t i) { return slowly(static_cast<int>(3 - i)); };
  const std::vector<Result<int>> results = result_of(when_all<Result<int>>(3, item)).value();
  ASSERT_EQ(results.size(), 3U);
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(results[i], static_cast<int>(3 - i));
  EXPECT_EQ(most_in_flight_, 3U);
}

TEST_F(FlowSetTest, ATimeoutCancelsItsFlow) {
  EXPECT_EQ(result_of(with_timeout(loop_, 10ms, slowly(5))).value().value().value(), 5);
  EXPECT_FALSE(result_of(with_timeout(loop_, 10ms, slowly(15))).value().has_value());
  EXPECT_EQ(ended_, 1U);
}

Flow<int> doubled_at(const ShardDirectory<int>& directory, Loop& home, std::size_t shard) {
  co_return co_await directory.call<int>(home, shard, [](int& service, auto done) { done(2 * service); });
}

TEST_F(FlowSetTest, AFlowCallsAnotherShard) {
  int first = 1;
  int second = 21;
  const ShardDirectory<int> directory{{{&loop_, &first}, {&loop_, &second}}};
  EXPECT_EQ(result_of(doubled_at(directory, loop_, 1)), 42);
}

}  // namespace
}  // namespace walrus::io
