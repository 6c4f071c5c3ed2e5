// Which nodes count as in trouble: by what they say of themselves, and of each other.
#include "controller/liveness.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "controller/self_check.h"
#include "io/sim/sim_loop.h"

namespace walrus::controller {
namespace {

using namespace std::chrono_literals;
using metadata::Trouble;
using Numbers = std::set<std::uint64_t>;

struct Said {
  Trouble trouble = {};
  std::vector<NodeId> unheard;
  io::Duration until = 2s;
};

/// Of five nodes, after two seconds of such heartbeats.
Numbers in_trouble(std::map<std::uint64_t, Said> said) {
  Liveness liveness(1s);
  for (io::Duration now{}; now <= 2s; now += 100ms) {
    for (std::uint64_t node = 1; node <= 5; ++node) {
      if (now <= said[node].until)
        liveness.heard(NodeId(node), io::TimePoint(now), said[node].trouble, said[node].unheard);
    }
  }
  Numbers found;
  for (std::uint64_t node = 1; node <= 5; ++node) {
    if (liveness.trouble(NodeId(node), io::TimePoint(2s)) != Trouble::kNone) found.insert(node);
  }
  return found;
}

TEST(Liveness, BlamesTheEndOfABrokenLinkThatHasMoreOfThem) {
  EXPECT_EQ(in_trouble({{2, {.unheard = {NodeId(3)}}}}), (Numbers{2, 3}));
  EXPECT_EQ(in_trouble({{2, {.unheard = {NodeId(3)}}}, {4, {.unheard = {NodeId(3)}}}}), Numbers{3});
  EXPECT_EQ(in_trouble({{2, {.unheard = {NodeId(3)}}}, {3, {.until = 1100ms}}}), Numbers{}) << "node 3 has died";
}

TEST(Liveness, BelievesSlownessOfAMinorityAlone) {
  const Said slow{.trouble = Trouble::kStarved};
  EXPECT_EQ(in_trouble({{1, slow}, {2, slow}}), (Numbers{1, 2}));
  EXPECT_EQ(in_trouble({{1, slow}, {2, slow}, {3, slow}, {4, {.trouble = Trouble::kDiskFull}}}), Numbers{4});
}

TEST(SelfCheck, TakesOneLongPauseForNoTroubleAndAFullDiskForSomeTime) {
  io::SimWorld world(1);
  io::SimLoop& loop = world.make_loop("node");
  std::uint64_t free = limits::kLeastFreeBytes;
  SelfCheck check(loop);
  check.watch({.free_bytes = [&] { return free; }});
  EXPECT_EQ(check.look(1), Trouble::kNone);
  loop.pause();
  world.run_for(5s);
  loop.resume();
  world.run_ready();
  EXPECT_EQ(check.look(1), Trouble::kNone);
  --free;
  EXPECT_EQ(check.look(1), Trouble::kDiskFull);
  ++free;
  EXPECT_EQ(check.look(1), Trouble::kDiskFull);
  world.run_for(limits::kTroublePause);
  EXPECT_EQ(check.look(1), Trouble::kNone);
}

}  // namespace
}  // namespace walrus::controller
