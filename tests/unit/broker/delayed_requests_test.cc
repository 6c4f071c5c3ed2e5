#include "broker/delayed_requests.h"

#include <gtest/gtest.h>

#include <vector>

#include "io/sim/sim_loop.h"

namespace walrus::broker {
namespace {

using namespace std::chrono_literals;

struct TestRequest {
  int number;
  io::TimePoint deadline;
};

class DelayedRequestsTest : public testing::Test {
 protected:
  void add(int number, io::Duration timeout) { delayed_.add({number, loop_.now() + timeout}); }
  static std::vector<int> numbers(const std::vector<TestRequest>& requests) {
    std::vector<int> all;
    all.reserve(requests.size());
    for (const TestRequest& request : requests) all.push_back(request.number);
    return all;
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("node");
  int retries_ = 0;
  DelayedRequests<TestRequest> delayed_{loop_, [this] { ++retries_; }};
};

TEST_F(DelayedRequestsTest, RefusedRequestsGoInFrontInTheirOrder) {
  add(3, 1s);
  delayed_.put_back(std::vector<TestRequest>{{1, loop_.now()}, {2, loop_.now()}});
  EXPECT_EQ(delayed_.take_first().number, 1);
  EXPECT_EQ(numbers(delayed_.take_all()), (std::vector{2, 3}));
  EXPECT_TRUE(delayed_.empty());
}

TEST_F(DelayedRequestsTest, ExpiredRequestsAreTakenUpToTheFirstThatHasTime) {
  add(1, 1s);
  add(2, 2s);
  add(3, 1s);
  EXPECT_EQ(numbers(delayed_.take_expired(loop_.now())), std::vector<int>{});
  EXPECT_EQ(numbers(delayed_.take_expired(loop_.now() + 1s)), std::vector{1});
  EXPECT_EQ(numbers(delayed_.take_expired(loop_.now() + 2s)), (std::vector{2, 3}));
}

TEST_F(DelayedRequestsTest, TakesAtMostAsManyAsThereAre) {
  add(1, 1s);
  add(2, 1s);
  EXPECT_EQ(numbers(delayed_.take_first(1)), std::vector{1});
  EXPECT_EQ(numbers(delayed_.take_first(5)), std::vector{2});
}

TEST_F(DelayedRequestsTest, PausesBetweenRetriesGrowUntilARequestSucceeds) {
  const auto next_pause = [this] {
    const io::TimePoint start = loop_.now();
    const int before = retries_;
    delayed_.retry_later();
    while (retries_ == before) world_.run_for(1ms);
    return loop_.now() - start;
  };
  EXPECT_EQ(next_pause(), 20ms);
  EXPECT_EQ(next_pause(), 40ms);
  delayed_.retry_sooner();
  EXPECT_EQ(next_pause(), 20ms);
  delayed_.retry_later();
  delayed_.cancel_retry();
  world_.run_for(10s);
  EXPECT_EQ(retries_, 3);
}

}  // namespace
}  // namespace walrus::broker
