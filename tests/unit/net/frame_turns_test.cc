#include "net/client/frame_turns.h"

#include <gtest/gtest.h>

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
  void congest() {
    loses_packets_ = true;
    world_.run_for(2 * FrameTurns::kCheckInterval);
    while (turns_.is_exceeded()) {
      turns_.release(1);
      turns_.wait(1, [] { return true; });
    }
  }
  /// Frames are finished, and their clients send the next.
  void serve_for(io::Duration time) {
    for (; time > 0s; time -= 100ms) {
      turns_.finish();
      if (!turns_.try_take()) turns_.wait(1, [] { return true; });
      world_.run_for(100ms);
    }
  }

  io::SimWorld world_{1};
  bool loses_packets_ = false;
  bool writers_wait_ = false;
  std::size_t arriving_ = kFrames;
  FrameTurns turns_{{&world_.make_loop("shard"), [this] { return loses_packets_; }, [this] { return writers_wait_; },
                     [this] { return arriving_; }}};
};

TEST_F(FrameTurnsTest, AreUnlimitedUnlessManyFramesArriveWhilePacketsAreLost) {
  world_.run_for(1s);
  EXPECT_TRUE(turns_.try_take());
  arriving_ = FrameTurns::kMany;
  congest();
  EXPECT_TRUE(turns_.try_take());
  arriving_ = kFrames;
  congest();
  EXPECT_EQ(turns_.reserved(), FrameTurns::kFew);
}

TEST_F(FrameTurnsTest, StayFewWhileTheNodeIsFullAndGrowAfterwards) {
  congest();
  serve_for(5s);
  loses_packets_ = false;
  writers_wait_ = true;
  serve_for(5s);
  EXPECT_EQ(turns_.reserved(), FrameTurns::kFew);
  writers_wait_ = false;
  serve_for(4s);
  for (std::size_t i = 0; i < 10 * kFrames; ++i) ASSERT_TRUE(turns_.try_take());
}

TEST_F(FrameTurnsTest, GrowWhenSlowClientsHoldThemAll) {
  congest();
  world_.run_for(FrameTurns::kStuckAfter + 100ms);
  EXPECT_EQ(turns_.reserved(), 2 * FrameTurns::kFew);
}

TEST(CongestedLink, LeavesLargeFramesInTheirSocketsAndServesAllInTheEnd) {
  constexpr std::size_t kClients = 20;
  io::SimWorld world(1);  // only the clock of the turns
  SessionOptions options;
  options.max_frame_bytes = limits::kMiB;
  options.loop = &world.make_loop("shard");
  options.peers_lose_packets = [] { return true; };
  SessionServer server(options);
  const auto turns_are = [&](std::size_t count) {
    return server.wait_until([count](auto& s) { return s.group().frame_turns().reserved() == count; });
  };
  const std::string request = frame("PUT t " + std::string(80'000, 'x'));
  std::list<RawClient> clients;
  for (std::size_t i = 0; i < kClients; ++i) clients.emplace_back(server.port()).send(request.substr(0, 1'000));
  ASSERT_TRUE(turns_are(kClients));
  server.run([&](auto&) { world.run_for(2 * FrameTurns::kCheckInterval); });
  for (RawClient& client : clients) client.send(request.substr(1'000, 1'000));
  ASSERT_TRUE(turns_are(FrameTurns::kFew));

  RawClient light(server.port());
  light.send(frame("PUT t x"));
  EXPECT_EQ(light.reply(), "OK");
  clients.pop_front();
  clients.pop_back();
  for (RawClient& client : clients) client.send(request.substr(2'000));
  for (RawClient& client : clients) EXPECT_EQ(client.reply(), "OK");
  EXPECT_TRUE(turns_are(0));
}

}  // namespace
}  // namespace walrus::net
