#include "net/client/frame_turns.h"

#include <gtest/gtest.h>

#include <functional>
#include <list>
#include <string>

#include "io/sim/sim_loop.h"
#include "tests/unit/net/raw_client.h"
#include "tests/unit/net/session_server.h"

namespace walrus::net {
namespace {

using namespace std::chrono_literals;

class FrameTurnsTest : public testing::Test {
 protected:
  static constexpr std::size_t kFrames = 50;

  FrameTurnsTest() {
    for (std::size_t i = 0; i < kFrames; ++i) EXPECT_TRUE(turns_.try_take());
  }
  void flood() {
    clients_lose_ = peers_congested_ = true;
    world_.run_for(2 * FrameTurns::kCheckInterval);
  }
  void on_limit_change() {
    ++limit_changes_;
    if (!turns_.is_limited()) return;
    turns_.release(kFrames);
    for (std::size_t i = 0; i < kFrames; ++i) ask();
  }
  void ask() {
    if (!turns_.try_take()) turns_.wait(1, [] { return true; });
  }
  /// Frames are finished, and their clients send the next.
  void serve_for(io::Duration time) {
    for (; time > 0s; time -= 100ms) {
      turns_.finish(10'000);
      ask();
      world_.run_for(100ms);
    }
  }

  io::SimWorld world_{1};
  bool clients_lose_ = false;
  bool peers_congested_ = false;
  bool writers_wait_ = false;
  int limit_changes_ = 0;
  int checks_with_waiters_ = 0;
  FrameTurns turns_{{.loop = &world_.make_loop("shard"),
                     .peers_are_congested = [this] { return peers_congested_; },
                     .clients_lose_packets = [this] { return clients_lose_; },
                     .writers_wait = [this] { return writers_wait_; },
                     .on_limit_change = [this] { on_limit_change(); },
                     .end_silent_turns = [] {},
                     .on_waiters = [this] { ++checks_with_waiters_; }}};
};

TEST_F(FrameTurnsTest, AreUnlimitedUnlessBothClientsAndOtherNodesLosePackets) {
  for (const bool only_clients : {true, false}) {
    clients_lose_ = only_clients;
    peers_congested_ = !only_clients;
    world_.run_for(1s);
    EXPECT_FALSE(turns_.is_limited());
  }
  flood();
  EXPECT_EQ(turns_.reserved(), FrameTurns::kFew);
}

TEST_F(FrameTurnsTest, StayFewWhileTheNodeIsFullAndGrowAfterwards) {
  flood();
  serve_for(5s);
  peers_congested_ = false;
  writers_wait_ = true;
  serve_for(5s);
  EXPECT_EQ(turns_.reserved(), FrameTurns::kFew);
  writers_wait_ = false;
  serve_for(4s);
  EXPECT_FALSE(turns_.is_limited());
  EXPECT_EQ(limit_changes_, 2);
}

TEST_F(FrameTurnsTest, GrowWhenSlowClientsHoldThemAll) {
  flood();
  world_.run_for(FrameTurns::kStuckAfter + 100ms);
  EXPECT_EQ(turns_.reserved(), 2 * FrameTurns::kFew);
}

TEST_F(FrameTurnsTest, ResumeFewConnectionsAtATimeAndLastUntilAllAre) {
  constexpr std::size_t kPaused = 400;
  flood();
  peers_congested_ = false;
  std::size_t resumed = 0;
  for (std::size_t i = 0; i < kPaused; ++i) turns_.resumptions().wait(1, [&resumed] { return ++resumed > 0; });
  world_.run_for(FrameTurns::kCheckInterval);
  EXPECT_EQ(resumed, FrameTurns::kFew);
  turns_.finish(3 * FrameTurns::kBytesPerResumption);
  world_.run_for(FrameTurns::kCheckInterval);
  EXPECT_EQ(resumed, 2 * FrameTurns::kFew + 3);
  while (turns_.is_limited()) world_.run_for(FrameTurns::kCheckInterval);
  EXPECT_EQ(resumed, kPaused);
  EXPECT_GT(checks_with_waiters_, 2);
}

TEST_F(FrameTurnsTest, ResumeMoreAndMoreConnectionsWhileTheLinkHasRoom) {
  constexpr std::size_t kPaused = 1'000;
  turns_.watch();
  turns_.on_flood();
  for (std::size_t i = 0; i < kPaused; ++i) turns_.resumptions().wait(1, [] { return true; });
  world_.run_for(10s);  // kFew at each check would take 25 s
  EXPECT_FALSE(turns_.is_limited());
}

TEST(FairOrder, PutsALightConnectionBeforeFramesLeftOverFromAnEarlierRound) {
  constexpr std::size_t kLarge = 200'000;
  constexpr std::size_t kSmall = 20'000;
  FairOrder order;
  const FairOrder::Place left_over = order.after({}, kLarge);
  order.on_granted(order.after(order.after({}, kLarge), kLarge), 100);
  FairOrder::Place light;
  for (int frame = 0; frame < 3; ++frame) {
    light = order.after(light, kSmall);
    EXPECT_LT(light.rank(), left_over.rank());
    order.on_granted(light, 100);
  }
  EXPECT_GT(order.after(light, kSmall).rank(), left_over.rank()) << "it has had its share";
  for (int frame = 0; frame < 10; ++frame) order.on_granted(left_over, 100);
  EXPECT_LT(order.after(light, kSmall).rank(), left_over.rank()) << "it has earned more within the round";
}

/// Real sockets, and a simulated clock for the turns.
class FloodedLink : public testing::Test {
 protected:
  static constexpr std::size_t kClients = 20;

  SessionOptions options() {
    SessionOptions options;
    options.max_frame_bytes = limits::kMiB;
    options.loop = &world_.make_loop("shard");
    options.peers_are_congested = [] { return false; };
    return options;
  }
  void SetUp() override {
    for (std::size_t i = 0; i < kClients; ++i) clients_.emplace_back(server_.port()).send(request_.substr(0, 1'000));
    ASSERT_TRUE(turns_are(kClients));
    server_.run([](auto& s) { s.group().frame_turns().on_flood(); });
  }
  bool turns_are(std::size_t count) {
    return server_.wait_until([count](auto& s) { return s.group().frame_turns().reserved() == count; });
  }
  bool pass_time_until(const std::function<bool(FrameTurns&)>& holds) {
    return server_.wait_until([&](auto& s) {
      world_.run_for(FrameTurns::kCheckInterval);
      return holds(s.group().frame_turns());
    });
  }

  io::SimWorld world_{1};
  SessionServer server_{options()};
  const std::string request_ = frame("PUT t " + std::string(80'000, 'x'));
  std::list<RawClient> clients_;
};

TEST_F(FloodedLink, LeavesLargeFramesInTheirSocketsAndServesAllInTheEnd) {
  for (RawClient& client : clients_) client.send(request_.substr(1'000, 1'000));
  ASSERT_TRUE(server_.wait_until([](auto& s) { return s.group().frame_turns().resumptions().has_waiters(); }));
  RawClient light(server_.port());
  light.send(frame("PUT t x"));
  EXPECT_EQ(light.reply(), "OK");

  clients_.pop_front();
  clients_.pop_back();
  for (RawClient& client : clients_) client.send(request_.substr(2'000));
  ASSERT_TRUE(pass_time_until([](FrameTurns& turns) { return !turns.is_limited(); }));
  for (RawClient& client : clients_) EXPECT_EQ(client.reply(), "OK");
  EXPECT_TRUE(turns_are(0));
}

TEST_F(FloodedLink, ResumesTheNewestOfTheClientsThatHaveConnectedMeanwhile) {
  const auto waiters = [](auto& s) { return s.group().frame_turns().resumptions().waiters(); };
  std::list<RawClient> newcomers;
  while (newcomers.size() < kClients) {
    newcomers.emplace_back(server_.port()).send(request_.substr(0, 1'000));
    ASSERT_TRUE(server_.wait_until([&](auto& s) { return waiters(s) == newcomers.size(); }));
  }
  server_.run([this](auto&) { world_.run_for(FrameTurns::kCheckInterval); });
  newcomers.back().send(request_.substr(1'000));
  EXPECT_EQ(newcomers.back().reply(), "OK");
  EXPECT_EQ(server_.run(waiters), kClients - FrameTurns::kFew);
}

TEST_F(FloodedLink, TakesTheTurnOfASilentClient) {
  RawClient& client = clients_.front();
  client.send(request_.substr(1'000, 1'000));
  ASSERT_TRUE(server_.wait_until([](auto& s) { return s.group().frame_turns().resumptions().has_waiters(); }));
  server_.run([this](auto&) { world_.run_for(FrameTurns::kCheckInterval); });
  server_.run([](auto&) {});  // the resumed session has run
  client.send(request_.substr(2'000, 1'000));
  ASSERT_TRUE(turns_are(1));
  server_.run([this](auto&) { world_.run_for(2 * FrameTurns::kCheckInterval); });
  EXPECT_TRUE(turns_are(0));
  client.send(request_.substr(3'000));
  EXPECT_EQ(client.reply(), "OK");
}

}  // namespace
}  // namespace walrus::net
