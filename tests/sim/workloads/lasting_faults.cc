#include "tests/sim/workloads/lasting_faults.h"

#include <fmt/ranges.h>

#include <array>
#include <chrono>
#include <string_view>
#include <utility>
#include <vector>

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

enum LinkFault : std::uint8_t { kCutBoth, kCutOut, kCutIn, kBlockOut, kBlockIn, kSmallOut, kSmallIn, kFlaps, kSound };
constexpr std::array<std::string_view, kSound> kLinkFaultNames = {
    "is cut from",
    "cannot send to",
    "cannot hear",
    "cannot connect to",
    "cannot be called by",
    "loses large messages to",
    "loses large messages from",
    "has a flapping link to",
};
constexpr std::size_t kSmallPacketBytes = 1'400;

}  // namespace

LastingFaults::LastingFaults(SimCluster& cluster, std::function<void(NodeId)> on_killed)
    : cluster_(cluster), on_killed_(std::move(on_killed)) {
  io::Random& random = cluster.world().random();
  const metadata::ViewPtr view = cluster.newest_view();
  std::vector<NodeId> voters;
  for (const auto& [id, node] : view->nodes()) {
    core_.insert(id);
    if (node.voter) voters.push_back(id);
  }
  std::set<NodeId> outside;
  for (std::uint64_t left = 1 + random.below((voters.size() - 1) / 2); left > 0; --left) {
    outside.insert(voters[random.below(voters.size())]);
  }
  std::erase_if(core_, [&](NodeId node) { return outside.contains(node); });
  description_ = fmt::format("node {} leads Raft", cluster.raft_leader().value_or(NodeId()));
  for (const NodeId node : outside) {
    if (random.chance(0.15)) {
      const bool returns = random.chance(0.5);
      description_ += fmt::format("; {} {}", node, returns ? "crashes again and again" : "is dead");
      if (returns) crashing_[node] = cluster.world().now() + random.between(100ms, 3s);
      cluster.kill_process(node);
      on_killed_(node);
      continue;
    }
    const bool all_alike = random.chance(0.4);
    const std::uint64_t common = random.below(kSound);
    for (const NodeId other : cluster.ids()) {
      if (other != node) harm_link(node, other, all_alike ? common : random.below(2 * kSound));
    }
  }
}

void LastingFaults::harm_link(NodeId node, NodeId other, std::uint64_t kind) {
  if (kind >= kSound) return;
  description_ += fmt::format("; {} {} {}", node, kLinkFaultNames[kind], other);
  io::SimNetwork& network = cluster_.network();
  if (kind == kCutBoth || kind == kCutOut) network.cut(node, other);
  if (kind == kCutBoth || kind == kCutIn) network.cut(other, node);
  if (kind == kBlockOut) network.block(node, other);
  if (kind == kBlockIn) network.block(other, node);
  if (kind == kSmallOut) network.limit_size(node, other, kSmallPacketBytes);
  if (kind == kSmallIn) network.limit_size(other, node, kSmallPacketBytes);
  if (kind == kFlaps) flows_.emplace_back().start(flap(node, other, cluster_.world().random().between(1s, 4s)));
}

io::Flow<> LastingFaults::flap(NodeId node, NodeId other, io::Duration period) {
  for (;;) {
    cluster_.network().cut(node, other);
    cluster_.network().cut(other, node);
    co_await io::delay(cluster_.world().environment(), period);
    cluster_.network().heal(node, other);
    cluster_.network().heal(other, node);
    co_await io::delay(cluster_.world().environment(), period);
  }
}

void LastingFaults::tick() {
  for (auto& [node, due] : crashing_) {
    if (cluster_.world().now() < due) continue;
    due = cluster_.world().now() + cluster_.world().random().between(100ms, 4s);
    if (cluster_.is_up(node)) {
      cluster_.kill_process(node);
      on_killed_(node);
    } else {
      cluster_.restart(node);
    }
  }
}

void LastingFaults::heal() {
  flows_.clear();
  cluster_.network().heal_all();
  for (const NodeId node : cluster_.ids()) {
    if (!cluster_.is_up(node)) cluster_.restart(node);
  }
}

}  // namespace walrus::sim
