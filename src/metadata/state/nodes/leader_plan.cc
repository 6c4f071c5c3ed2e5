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

/// Bounds the search for a partition of which the new leader has a replica.
constexpr std::size_t kMaxTransferCandidates = 64;

class LeaderPlanner {
 public:
  LeaderPlanner(const View& view, const std::function<bool(const PartitionInfo&)>& may_move) {
    for (const auto& [id, node] : view.nodes()) {
      if (can_lead(node)) totals_[id] = 0;
    }
    const bool by_topic = view.level() >= kDiskUseLevel &&
                          std::ranges::all_of(std::views::values(view.nodes()), [](const NodeInfo& node) {
                            return node.serves() || node.draining || node.state == NodeState::kRemoved;
                          });
    for (const auto& [name, partition] : view.partitions()) {
      const auto total = totals_.find(partition->last().leader);
      if (total == totals_.end()) continue;
      ++total->second;
      Led& led = (by_topic && partition->topic->partitions > 1 ? topics_[partition->topic->id] : others_)[total->first];
      ++led.count;
      if (may_move(*partition)) led.movable.push_back(partition);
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
    std::vector<PartitionPtr> movable = {};
  };
  using LedByNode = std::map<NodeId, Led>;

  void even_out(LedByNode& topic) {
    const auto load = [&](NodeId node) { return std::pair(topic[node].count, totals_[node]); };
    const auto load_if_movable = [&](NodeId node) { return std::pair(!topic[node].movable.empty(), load(node)); };
    for (;;) {
      const NodeId from = std::ranges::max(std::views::keys(totals_), {}, load_if_movable);
      const NodeId to = std::ranges::min(std::views::keys(totals_), {}, load);
      if (topic[from].movable.empty() || topic[from].count <= topic[to].count + 1) return;
      move(topic, from, to);
    }
  }

  void even_out_totals() {
    std::uint64_t all = 0;
    for (const auto& [id, count] : totals_) all += count;
    const std::uint64_t share = (all + totals_.size() - 1) / totals_.size();
    for (const auto& [from, leads] : SegmentsLed(totals_)) {
      if (leads * totals_.size() * 5 <= all * 6) continue;
      const std::uint64_t keeps = std::min(share, leads - 1);
      const auto shed = [&](LedByNode& topic) {
        while (totals_[from] > keeps && !topic[from].movable.empty()) {
          const std::optional<NodeId> to = receiver(topic, from);
          if (!to) return;
          move(topic, from, *to);
        }
      };
      shed(others_);
      for (auto& [id, topic] : topics_) shed(topic);
    }
  }

  /// The node with the lowest total that can take one of these partitions without making their topic uneven.
  std::optional<NodeId> receiver(LedByNode& topic, NodeId from) const {
    std::optional<NodeId> best;
    for (const auto& [id, total] : totals_) {
      if (total + 1 >= totals_.at(from) || (&topic != &others_ && topic[id].count >= topic[from].count)) continue;
      if (!best || total < totals_.at(*best)) best = id;
    }
    return best;
  }

  /// Prefers a partition that can be transferred to `to`, and so needs no new segment.
  void move(LedByNode& topic, NodeId from, NodeId to) {
    std::vector<PartitionPtr>& movable = topic[from].movable;
    const auto end = movable.rbegin() + static_cast<std::ptrdiff_t>(std::min(movable.size(), kMaxTransferCandidates));
    const auto found =
        std::find_if(movable.rbegin(), end, [to](const PartitionPtr& one) { return one->last().has_replica(to); });
    const auto chosen = (found == end ? movable.end() : found.base()) - 1;
    moves_.push_back({std::move(*chosen), to});
    movable.erase(chosen);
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
