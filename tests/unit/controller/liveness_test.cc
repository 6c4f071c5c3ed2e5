// Which nodes count as degraded, by what they report about themselves and about each other.
#include "controller/liveness.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "controller/health_check.h"
#include "io/sim/sim_loop.h"

namespace walrus::controller {
namespace {

using namespace std::chrono_literals;
using metadata::Degradation;
using Numbers = std::set<std::uint64_t>;

struct Said {
  Degradation degradation = {};
  std::vector<NodeId> unheard;
  io::Duration until = 2s;
  LinkReport links = {};
};

/// Which of five nodes are degraded after two seconds of the heartbeats that `said` describes.
Numbers is_degraded(std::map<std::uint64_t, Said> said) {
  Liveness liveness(1s);
  for (io::Duration now{}; now <= 2s; now += 100ms) {
    for (std::uint64_t node = 1; node <= 5; ++node) {
      if (now > said[node].until) continue;
      liveness.heard(NodeId(node), io::TimePoint(now), said[node].degradation, said[node].unheard, said[node].links);
    }
  }
  Numbers found;
  for (std::uint64_t node = 1; node <= 5; ++node) {
    const auto judged = liveness.degradation(NodeId(node), io::TimePoint(2s));
    if (judged.value_or(Degradation::kNone) != Degradation::kNone) found.insert(node);
  }
  return found;
}

TEST(Liveness, BlamesTheEndOfABrokenLinkThatHasMoreOfThem) {
  EXPECT_EQ(is_degraded({{2, {.unheard = {NodeId(3)}}}}), (Numbers{2, 3}));
  EXPECT_EQ(is_degraded({{2, {.unheard = {NodeId(3)}}}, {4, {.unheard = {NodeId(3)}}}}), Numbers{3});
  EXPECT_EQ(is_degraded({{2, {.unheard = {NodeId(3)}}}, {3, {.until = 1100ms}}}), Numbers{}) << "node 3 has died";
}

TEST(Liveness, DoesNotCallANodeSoundWhileItComesBackOrFallsSilent) {
  Liveness liveness(1s);
  const io::TimePoint now{1h};
  liveness.heard(NodeId(1), now, {}, {NodeId(2)});
  EXPECT_EQ(liveness.degradation(NodeId(1), now), std::nullopt) << "it misses node 2";
  liveness.heard(NodeId(1), now + 100ms);
  EXPECT_EQ(liveness.degradation(NodeId(1), now + 100ms), Degradation::kNone);
  EXPECT_EQ(liveness.degradation(NodeId(1), now + 700ms), std::nullopt);
}

TEST(Liveness, WaitsAPeriodForTheFirstHeartbeatOfANodeThatJoins) {
  Liveness liveness(1s);
  const io::TimePoint joined{1h};
  liveness.reset(joined - 10s);
  for (const auto later : {0ms, 500ms, 1000ms, 1100ms}) {
    liveness.expect(NodeId(4), joined + later);
    EXPECT_EQ(liveness.lost(NodeId(4), joined + later), later > 1s);
  }
}

TEST(Liveness, BlamesANodeThatKeepsFailingUnlessAllDo) {
  const Said names_3{.links = {.unstable = {NodeId(3)}}};
  EXPECT_EQ(is_degraded({{1, names_3}, {2, names_3}}), Numbers{3});
  EXPECT_EQ(is_degraded({{1, names_3}}), (Numbers{1, 3}));
  EXPECT_EQ(is_degraded({{1, {.links = {.crashing = {NodeId(2), NodeId(3)}}}}}), (Numbers{2, 3}));
  const auto names_all_but = [](std::uint64_t self) {
    Said said;
    for (std::uint64_t other = 1; other <= 5; ++other) {
      if (other != self) said.links.unstable.emplace_back(other);
    }
    return std::pair(self, said);
  };
  EXPECT_EQ(is_degraded({names_all_but(1), names_all_but(2), names_all_but(3), names_all_but(4)}), Numbers{});
}

TEST(Liveness, BelievesSlownessOfAMinorityAlone) {
  const Said slow{.degradation = Degradation::kStarved};
  EXPECT_EQ(is_degraded({{1, slow}, {2, slow}}), (Numbers{1, 2}));
  EXPECT_EQ(is_degraded({{1, slow}, {2, slow}, {3, slow}, {4, {.degradation = Degradation::kDiskFull}}}), Numbers{4});
}

TEST(HealthCheck, FindsTheSmallerProcessorQuotaAmongNodesThatAreAllLate) {
  for (const auto& [quota, expected] : {std::pair(10ms, Degradation::kNone), {2ms, Degradation::kStarved}}) {
    io::SimWorld world(1);
    io::SimLoop& loop = world.make_loop("node");
    io::Duration used{0};
    HealthCheck check(loop);
    check.watch_processor({[&] { return used; }, [quota] { return 10 * quota; }});
    Degradation found{};
    for (int period = 0; period < 25; ++period) {
      found = check.evaluate(1, {.lateness = 80ms, .processor_time = 150ms});
      loop.pause();
      world.run_for(100ms - quota);
      loop.resume();
      world.run_for(quota);
      used += quota;
    }
    EXPECT_EQ(found, expected);
  }
}

TEST(HealthCheck, ANodeWithMoreWorkAndTheSameQuotaIsNotTooSlow) {
  for (const auto& [quota_of_others, expected] :
       {std::pair(100ms, Degradation::kNone), {2'000ms, Degradation::kStarved}}) {
    io::SimWorld world(1);
    io::SimLoop& loop = world.make_loop("node");
    io::Duration used{0};
    HealthCheck idle(world.make_loop("other"));
    idle.watch_processor({[] { return 0ms; }, [quota_of_others] { return quota_of_others; }});
    HealthCheck check(loop);
    check.watch_processor({[&] { return used; }, [] { return 100ms; }});
    Degradation found{};
    for (int period = 0; period < 25; ++period) {
      idle.evaluate(1);
      found = check.evaluate(1, idle.pace());
      world.run_for(10ms);
      used += 10ms;
      loop.pause();
      world.run_for(90ms);
      loop.resume();
      world.run_ready();
    }
    EXPECT_EQ(found, expected);
  }
}

TEST(HealthCheck, TakesOneLongPauseForNoTroubleAndAFullDiskForSomeTime) {
  io::SimWorld world(1);
  io::SimLoop& loop = world.make_loop("node");
  std::uint64_t free = limits::kFullBelowBytes;
  HealthCheck check(loop);
  check.watch({.space = [&] { return storage::Space{free, limits::kFullBelowInodes}; }});
  EXPECT_EQ(check.evaluate(1), Degradation::kNone);
  loop.pause();
  world.run_for(5s);
  loop.resume();
  world.run_ready();
  EXPECT_EQ(check.evaluate(1), Degradation::kNone);
  --free;
  EXPECT_EQ(check.evaluate(1), Degradation::kDiskFull);
  ++free;
  EXPECT_EQ(check.evaluate(1), Degradation::kDiskFull);
  world.run_for(limits::kDegradedPause);
  EXPECT_EQ(check.evaluate(1), Degradation::kNone);
}

}  // namespace
}  // namespace walrus::controller
