#include "metadata/state/nodes/leader_plan.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <ranges>
#include <utility>

#include "metadata/state/feature_level.h"

namespace walrus::metadata {
namespace {

/// The partitions that one leader may still hand over.
class MovablePartitions {
 public:
  /// REQUIRES: nothing else was called yet.
  void add(PartitionPtr partition) { all_.push_back(std::move(partition)); }
  bool empty() const { return all_.empty(); }

  /// Whether `to` has a replica of one of them. Such a partition is transferred, and so needs no new segment.
  bool can_transfer_to(NodeId to) {
    if (by_replica_.empty()) {
      for (std::size_t i = 0; i < all_.size(); ++i) {
        for (const NodeId replica : all_[i]->last().replicas) by_replica_[replica].push_back(i);
      }
    }
    std::vector<std::size_t>& found = by_replica_[to];
    while (!found.empty() && (found.back() >= all_.size() || !all_[found.back()])) found.pop_back();
    return !found.empty();
  }

  /// Prefers one that can be transferred. REQUIRES: !empty().
  PartitionPtr take_for(NodeId to) {
    PartitionPtr taken = std::exchange(can_transfer_to(to) ? all_[by_replica_[to].back()] : all_.back(), nullptr);
    while (!all_.empty() && !all_.back()) all_.pop_back();
    return taken;
  }

 private:
  std::vector<PartitionPtr> all_;                          // null where one was taken
  std::map<NodeId, std::vector<std::size_t>> by_replica_;  // indexes into all_; built at the first use
};

class LeaderPlanner {
 public:
  LeaderPlanner(const View& view, const std::function<bool(const PartitionInfo&)>& may_move) {
    for (const auto& [id, node] : view.nodes()) {
      if (can_lead(node)) totals_[id] = 0;
    }
    const bool by_topic =
        view.has(Feature::kDiskUse) && std::ranges::all_of(std::views::values(view.nodes()), [](const NodeInfo& node) {
          return node.serves() || node.draining || node.state == NodeState::kRemoved;
        });
    for (const auto& [name, partition] : view.partitions()) {
      const auto total = totals_.find(partition->last().leader);
      if (total == totals_.end()) continue;
      ++total->second;
      Led& led = (by_topic && partition->topic->partitions > 1 ? topics_[partition->topic->id] : others_)[total->first];
      ++led.count;
      if (may_move(*partition)) led.movable.add(partition);
    }
  }

  std::vector<LeaderMove> plan() && {
    if (totals_.size() < 2) return {};
    for (auto& [id, topic] : topics_) even_out(topic);
    if (moves_.empty()) even_out_totals();
    return std::move(moves_);
  }

 private:
  struct Led {
    std::uint64_t count = 0;
    MovablePartitions movable = {};
  };
  using LedByNode = std::map<NodeId, Led>;

  void even_out(LedByNode& topic) {
    const auto load = [&](NodeId node) { return std::pair(topic[node].count, totals_[node]); };
    const auto load_if_movable = [&](NodeId node) { return std::pair(!topic[node].movable.empty(), load(node)); };
    for (;;) {
      const NodeId from = std::ranges::max(std::views::keys(totals_), {}, load_if_movable);
      const NodeId to = std::ranges::min(std::views::keys(totals_), {}, load);
      if (topic[from].movable.empty() || topic[from].count <= topic[to].count + 1) return;
      if (topic[from].movable.can_transfer_to(to) || !transfer_in_chain(topic, from, topic[to].count)) {
        move(topic, from, to);
      }
    }
  }

  /// Plans the shortest chain of transfers from `from` to a node that leads `fewest`. The nodes in between hand over
  /// one partition and get another. False if there is no such chain.
  bool transfer_in_chain(LedByNode& topic, NodeId from, std::uint64_t fewest) {
    std::map<NodeId, NodeId> givers{{from, from}};
    std::vector<NodeId> reached{from};
    for (std::size_t i = 0; i < reached.size(); ++i) {
      for (const NodeId next : std::views::keys(totals_)) {
        if (givers.contains(next) || !topic[reached[i]].movable.can_transfer_to(next)) continue;
        givers[next] = reached[i];
        reached.push_back(next);
        if (topic[next].count > fewest) continue;
        for (NodeId to = next; to != from; to = givers[to]) move(topic, givers[to], to);
        return true;
      }
    }
    return false;
  }

  void even_out_totals() {
    std::uint64_t all = 0;
    for (const auto& [id, count] : totals_) all += count;
    const std::uint64_t share = (all + totals_.size() - 1) / totals_.size();
    for (const auto& [from, leads] : SegmentsLed(totals_)) {
      if (leads * totals_.size() * 5 <= all * 6) continue;
      const std::uint64_t keeps = std::min(share, leads - 1);
      const auto shed = [&](LedByNode& topic, bool may_roll) {
        while (totals_[from] > keeps && !topic[from].movable.empty()) {
          const std::optional<NodeId> to = receiver(topic, from, share, may_roll);
          if (!to) return;
          move(topic, from, *to);
        }
      };
      for (const bool may_roll : {false, true}) {
        shed(others_, may_roll);
        for (auto& [id, topic] : topics_) shed(topic, may_roll);
      }
    }
  }

  /// The node with the lowest total that can take one of these partitions without making their topic uneven.
  std::optional<NodeId> receiver(LedByNode& topic, NodeId from, std::uint64_t share, bool may_roll) const {
    std::optional<NodeId> best;
    for (const auto& [id, total] : totals_) {
      if (total + 1 >= totals_.at(from) || (&topic != &others_ && topic[id].count >= topic[from].count)) continue;
      if (!may_roll && (total >= share || !topic[from].movable.can_transfer_to(id))) continue;
      if (!best || total < totals_.at(*best)) best = id;
    }
    return best;
  }

  void move(LedByNode& topic, NodeId from, NodeId to) {
    moves_.push_back({topic[from].movable.take_for(to), to});
    --topic[from].count;
    ++topic[to].count;
    --totals_[from];
    ++totals_[to];
  }

  SegmentsLed totals_;  // of the nodes that can lead
  std::map<PartitionId, LedByNode> topics_;
  LedByNode others_;  // partitions that count only toward the totals
  std::vector<LeaderMove> moves_;
};

}  // namespace

std::vector<LeaderMove> plan_leader_moves(const View& view, const std::function<bool(const PartitionInfo&)>& may_move) {
  return LeaderPlanner(view, may_move).plan();
}

std::vector<NodeId> nodes_to_avoid(const View& view, const LeaderMove& move) {
  std::vector<NodeId> avoid;
  for (const auto& [id, node] : view.nodes()) {
    if (id != move.to && node.state != NodeState::kRemoved) avoid.push_back(id);
  }
  return avoid;
}

}  // namespace walrus::metadata
