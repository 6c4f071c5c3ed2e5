#include "controller/links/link_pace.h"

#include <gtest/gtest.h>

#include <array>
#include <set>

namespace walrus::controller {
namespace {

using namespace std::chrono_literals;

class ThreeLinks : public testing::Test {
 protected:
  /// Bytes in a tenth of a second.
  struct Load {
    io::LinkBytes with_nodes = {};
    std::vector<NodeId> queued_for = {};
    io::LinkBytes with_clients = {};
    bool is_late = false;
  };
  using Numbers = std::set<std::size_t>;

  /// Returns the nodes that are found slow at any time.
  Numbers run(const std::array<Load, 3>& loads, io::Duration time = 5s) {
    Numbers slow;
    for (const io::TimePoint end = now_ + time; now_ < end; now_ += 100ms) {
      for (std::size_t i = 0; i < loads.size(); ++i) {
        const Load& load = loads[i];
        traffic_[i] = traffic_[i] + io::LinkTraffic{load.with_nodes, load.with_nodes + load.with_clients};
        if (paces_[i].evaluate({traffic_[i], load.queued_for, load.is_late}, now_)) slow.insert(i + 1);
        for (const std::size_t other : {(i + 1) % 3, (i + 2) % 3}) {
          paces_[other].heard(NodeId(i + 1), paces_[i].report(), now_);
        }
      }
    }
    return slow;
  }
  static Load full(std::uint64_t node, std::uint64_t sent) {
    return {{.sent = sent}, {NodeId(node % 3 + 1), NodeId((node + 1) % 3 + 1)}};
  }
  void prove_fast() { ASSERT_EQ(run({kFast, kFast, kFast}), Numbers()); }

  const Load kFast{{1'000, 1'000}};

 private:
  std::array<LinkPace, 3> paces_{LinkPace(NodeId(1)), LinkPace(NodeId(2)), LinkPace(NodeId(3))};
  std::array<io::LinkTraffic, 3> traffic_;
  io::TimePoint now_{};
};

TEST_F(ThreeLinks, OneIsSlowAlsoOnceItsProducersHoldTheOthersBack) {
  prove_fast();
  EXPECT_EQ(run({Load{{100, 100}}, Load{{100, 100}}, full(3, 100)}, 3s), Numbers{3});
}

TEST_F(ThreeLinks, OneReceivesSlowlyIfBothOthersWaitForItAlone) {
  prove_fast();
  const Load waits{{1'000, 500}, {NodeId(3)}};
  EXPECT_EQ(run({waits, kFast, Load{{100, 100}}}), Numbers());
  EXPECT_EQ(run({waits, waits, Load{{100, 100}}}), Numbers{3});
}

TEST_F(ThreeLinks, TheLeaderOfTheOnlyBusyPartitionIsNotSlow) {
  const Load follower{{.received = 500}};
  EXPECT_EQ(run({follower, follower, full(3, 1'000)}), Numbers());
}

TEST_F(ThreeLinks, NoneIsSlowIfAllBecomeSoWithinHalfASecond) {
  prove_fast();
  EXPECT_EQ(run({kFast, kFast, full(3, 100)}, 500ms), Numbers());
  EXPECT_EQ(run({full(1, 100), full(2, 100), full(3, 100)}), Numbers());
}

TEST_F(ThreeLinks, AmongFullOnesOnlyAFarSmallerShareIsSlow) {
  EXPECT_EQ(run({full(1, 1'000), full(2, 1'000), full(3, 300)}), Numbers());
  EXPECT_EQ(run({full(1, 1'000), full(2, 1'000), full(3, 100)}), Numbers{3});
}

TEST_F(ThreeLinks, OneThatConsumersFillIsNotSlow) {
  prove_fast();
  Load serves_consumers = full(3, 100);
  serves_consumers.with_clients.sent = 900;
  EXPECT_EQ(run({kFast, kFast, serves_consumers}), Numbers());
}

TEST_F(ThreeLinks, AFullProcessorIsNoSlowLink) {
  prove_fast();
  Load busy = full(3, 100);
  busy.is_late = true;
  EXPECT_EQ(run({kFast, kFast, busy}), Numbers());
  const Load reads_slowly{.is_late = true};
  EXPECT_EQ(run({reads_slowly, reads_slowly, full(3, 100)}), Numbers());
}

}  // namespace
}  // namespace walrus::controller
