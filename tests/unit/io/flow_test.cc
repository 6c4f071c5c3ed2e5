#include "io/flow.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/sim/sim_loop.h"

namespace walrus::io {
namespace {

using std::chrono::milliseconds;

/// Steps that end when the test says so.
struct ManualSteps {
  std::vector<std::move_only_function<void(int)>> waiting;
  auto step() {
    return completion<int>([this](auto done) { waiting.emplace_back(std::move(done)); });
  }
};

Flow<> add_up(ManualSteps& steps, int& sum) {
  for (int i = 0; i < 3; ++i) sum += co_await steps.step();
}

Flow<int> one_at_once() { co_return 1; }

Flow<> count_without_waiting(int& count, int times) {
  for (int i = 0; i < times; ++i) count += co_await one_at_once();
}

TEST(Flow, TheStackDoesNotGrowWithFlowsThatEndWithoutWaiting) {
  int count = 0;
  RunningFlow flow;
  flow.start(count_without_waiting(count, 500'000));
  EXPECT_EQ(count, 500'000);
}

TEST(Flow, GoesOnInsideTheCallbackThatEndsAStep) {
  ManualSteps steps;
  int sum = 0;
  RunningFlow flow;
  flow.start(add_up(steps, sum));
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(steps.waiting.size(), i + 1u);
    EXPECT_TRUE(flow.in_flight());
    steps.waiting[i](10);
    EXPECT_EQ(sum, 10 * (i + 1));
  }
  EXPECT_FALSE(flow.in_flight());
}

TEST(Flow, CountsOnlyTheFirstCallOfAStep) {
  ManualSteps steps;
  int sum = 0;
  RunningFlow flow;
  flow.start(add_up(steps, sum));
  steps.waiting[0](1);
  steps.waiting[0](5);
  EXPECT_EQ(sum, 1);
  EXPECT_EQ(steps.waiting.size(), 2u);
}

TEST(Flow, EndsWithItsOwnerAndIgnoresLateCallbacks) {
  ManualSteps steps;
  int sum = 0;
  auto flow = std::make_unique<RunningFlow>();
  flow->start(add_up(steps, sum));
  steps.waiting[0](1);
  flow.reset();
  steps.waiting[1](1);
  EXPECT_EQ(sum, 1);
  EXPECT_EQ(steps.waiting.size(), 2u);
}

Flow<> hold(std::shared_ptr<int> /*held*/, ManualSteps& steps) { co_await steps.step(); }

TEST(Flow, FreesWhatItHoldsAtItsEnd) {
  ManualSteps steps;
  auto held = std::make_shared<int>();
  RunningFlow flow;
  flow.start(hold(held, steps));
  EXPECT_EQ(held.use_count(), 2);
  steps.waiting[0](0);
  EXPECT_EQ(held.use_count(), 1);
  flow.start(hold(held, steps));
  flow.cancel();
  EXPECT_EQ(held.use_count(), 1);
}

Flow<> many_at_once(int& count) {
  for (int i = 0; i < 1'000'000; ++i) count += co_await completion<int>([](auto done) { done(1); });
}

TEST(Flow, DoesNotRecurseWhenStepsEndAtOnce) {
  int count = 0;
  RunningFlow flow;
  flow.start(many_at_once(count));
  EXPECT_EQ(count, 1'000'000);
}

Flow<Result<std::string>> inner(ManualSteps& steps) {
  const int value = co_await steps.step();
  if (value < 0) co_return fail(ErrorCode::kNotFound, "");
  co_return std::to_string(value);
}

Flow<> outer(ManualSteps& steps, std::string& text) {
  while (true) {
    const Result<std::string> got = co_await inner(steps);
    if (!got) co_return;
    text += *got;
  }
}

TEST(Flow, CanAwaitAnotherOne) {
  ManualSteps steps;
  std::string text;
  RunningFlow flow;
  flow.start(outer(steps, text));
  steps.waiting[0](4);
  steps.waiting[1](2);
  EXPECT_EQ(text, "42");
  steps.waiting[2](-1);
  EXPECT_FALSE(flow.in_flight());
}

TEST(Flow, EndsWithAllThatItAwaits) {
  ManualSteps steps;
  std::string text;
  {
    RunningFlow flow;
    flow.start(outer(steps, text));
  }
  steps.waiting[0](4);
  EXPECT_EQ(text, "");
}

struct Owner {
  RunningFlow flow;
  Flow<> run(std::unique_ptr<Owner>& self, ManualSteps& steps, bool& went_on) {
    co_await steps.step();
    co_await completion<void>([&](auto done) {
      self.reset();
      done();
    });
    went_on = true;
  }
};

TEST(Flow, MayDestroyItsOwner) {
  ManualSteps steps;
  bool went_on = false;
  auto owner = std::make_unique<Owner>();
  owner->flow.start(owner->run(owner, steps, went_on));
  steps.waiting[0](0);
  EXPECT_FALSE(owner);
  EXPECT_FALSE(went_on);
}

Flow<> note_start(bool& started) {
  started = true;
  co_return;
}

Flow<> cancel_and_await_another(RunningFlow& flow, bool& started) {
  flow.cancel();
  co_await note_start(started);
}

TEST(Flow, StartsNoOtherFlowOnceItIsCancelled) {
  ManualSteps steps;
  bool started = false;
  RunningFlow flow;
  const auto both = [&]() -> Flow<> {
    co_await steps.step();
    co_await cancel_and_await_another(flow, started);
  };
  flow.start(both());
  steps.waiting[0](0);
  EXPECT_FALSE(started);
}

Flow<> cancel_and_return(RunningFlow& flow, ManualSteps& steps) {
  co_await steps.step();
  flow.cancel();
}

TEST(Flow, DoesNotReturnToItsCallerOnceItIsCancelled) {
  ManualSteps steps;
  bool went_on = false;
  RunningFlow flow;
  const auto caller = [&]() -> Flow<> {
    co_await cancel_and_return(flow, steps);
    went_on = true;
  };
  flow.start(caller());
  steps.waiting[0](0);
  EXPECT_FALSE(went_on);
}

TEST(Flow, WaitsForATimeAndForASignal) {
  SimWorld world(1);
  SimLoop& loop = world.make_loop("node");
  Signal signal;
  std::vector<std::string> events;
  const auto steps = [&]() -> Flow<> {
    co_await delay(loop, milliseconds(5));
    events.emplace_back("delay");
    co_await signal.next();
    events.emplace_back("signal");
  };
  RunningFlow flow;
  flow.start(steps());
  signal.send();
  EXPECT_TRUE(events.empty());
  world.run_for(milliseconds(4));
  EXPECT_TRUE(events.empty());
  world.run_for(milliseconds(1));
  EXPECT_EQ(events, std::vector<std::string>{"delay"});
  signal.send();
  EXPECT_EQ(events.size(), 2u);
  EXPECT_FALSE(flow.in_flight());
}

}  // namespace
}  // namespace walrus::io
