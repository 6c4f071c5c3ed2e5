#include "metadata/state/nodes/placement.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <tuple>

#include "metadata/state/feature_level.h"
#include "metadata/state/nodes/disk_space.h"

namespace walrus::metadata {
namespace {

/// Why a node that is up should not get a segment.
enum class Reluctance : std::uint8_t { kNone, kDrains, kDegraded };

Reluctance reluctance_of(const NodeInfo& node) {
  if (node.degradation != Degradation::kNone) return Reluctance::kDegraded;
  return node.draining ? Reluctance::kDrains : Reluctance::kNone;
}

std::uint64_t count_of(const std::map<NodeId, std::uint64_t>& counts, NodeId node) {
  const auto found = counts.find(node);
  return found == counts.end() ? 0 : found->second;
}

void add_fallback_nodes(const Nodes& nodes, std::vector<NodeId>& order) {
  for (const Reluctance reluctance : {Reluctance::kDrains, Reluctance::kDegraded}) {
    for (const auto& [id, node] : nodes) {
      const bool known = std::ranges::find(order, id) != order.end();
      if (node.state == NodeState::kUp && reluctance_of(node) == reluctance && !known) order.push_back(id);
    }
  }
}

}  // namespace

std::vector<NodeId> placement_order(const Nodes& nodes, NodeId previous, std::span<const NodeId> avoid) {
  std::vector<NodeId> order;
  for (const Reluctance reluctance : {Reluctance::kNone, Reluctance::kDrains, Reluctance::kDegraded}) {
    for (const auto& [id, node] : nodes) {
      if (node.state == NodeState::kUp && reluctance_of(node) == reluctance) order.push_back(id);
    }
    if (!order.empty()) break;
  }
  std::ranges::rotate(order, std::ranges::upper_bound(order, previous));
  std::vector<NodeId> avoided;
  std::ranges::copy_if(order, std::back_inserter(avoided),
                       [&](NodeId node) { return std::ranges::find(avoid, node) != avoid.end(); });
  std::erase_if(order, [&](NodeId node) { return std::ranges::find(avoided, node) != avoided.end(); });
  order.insert(order.end(), avoided.begin(), avoided.end());
  return order;
}

std::vector<NodeId> placement_led_by(const Nodes& nodes, NodeId leader, std::span<const NodeId> avoid) {
  std::vector<NodeId> order = placement_order(nodes, leader, avoid);
  const auto position = std::ranges::find(order, leader);
  if (position != order.end()) std::rotate(order.begin(), position, position + 1);
  // A node in `avoid` is not moved forward just because of its rack.
  spread_over_racks(nodes, std::span(order.begin(), std::ranges::find_first_of(order, avoid)));
  return order;
}

NodeId least_loaded(const Nodes& nodes, const SegmentsLed& led, std::span<const NodeId> avoid) {
  NodeId best;
  std::pair<bool, std::uint64_t> lowest;  // whether it is degraded, and how many segments it leads
  for (const auto& [id, node] : nodes) {
    if (!node.stays() || std::ranges::find(avoid, id) != avoid.end()) continue;
    const std::pair load(!node.serves(), count_of(led, id));
    if (best == NodeId() || load < lowest) {
      best = id;
      lowest = load;
    }
  }
  return best;
}

NodeId leader_to_keep(const Nodes& nodes, const SegmentsLed& led, NodeId current, std::span<const NodeId> avoid) {
  const NodeId other = least_loaded(nodes, led, avoid);
  const auto info = nodes.find(current);
  const bool can_stay = info != nodes.end() && info->second.stays() && info->second.serves() &&
                        std::ranges::find(avoid, current) == avoid.end();
  if (!can_stay) return other == NodeId() ? current : other;
  std::uint64_t total = 0;
  std::uint64_t staying = 0;
  for (const auto& [id, node] : nodes) {
    if (!node.stays()) continue;
    total += count_of(led, id);
    ++staying;
  }
  const std::uint64_t leads = count_of(led, current);
  const bool too_many = leads * staying * 5 > total * 6 && leads > count_of(led, other) + 1;
  return too_many ? other : current;
}

NodeId next_rotating_leader(const Nodes& nodes, const SegmentsLed& led, NodeId current, std::span<const NodeId> avoid) {
  const std::vector<NodeId> order = placement_order(nodes, current, avoid);
  if (order.empty()) return current;
  // The present leader may be the reason why its segment ends.
  std::vector<NodeId> passed_over(avoid.begin(), avoid.end());
  passed_over.push_back(current);
  const NodeId other = least_loaded(nodes, led, passed_over);
  if (other == NodeId() || !nodes.at(other).serves()) return order.front();
  return count_of(led, order.front()) > count_of(led, other) + 1 ? other : order.front();
}

std::size_t fewest_replicas(const Nodes& nodes, std::size_t wanted) {
  const auto voters_that = [&](bool drain) {
    return static_cast<std::size_t>(std::ranges::count_if(nodes, [&](const auto& entry) {
      const NodeInfo& node = entry.second;
      return node.voter && node.state != NodeState::kRemoved && node.draining == drain;
    }));
  };
  const std::size_t staying = voters_that(false);
  return std::min(wanted, staying > 0 ? staying : voters_that(true)) / 2 + 1;
}

std::vector<NodeId> next_candidates(const View& view, const PartitionInfo& partition, std::span<const NodeId> avoid) {
  const NodeId leader = partition.last().leader;
  if (partition.topic->rotates_leader && !view.has(Feature::kBalance)) {
    return placement_order(view.nodes(), leader, avoid);
  }
  const auto choose = partition.topic->rotates_leader ? next_rotating_leader : leader_to_keep;
  std::vector<NodeId> order =
      placement_led_by(view.nodes(), choose(view.nodes(), view.segments_led(), leader, avoid), avoid);
  order_followers(view, order, partition.topic->replicas_wanted, partition.last().replicas, avoid);
  add_draining_nodes(view, order);
  return order;
}

void order_followers(const View& view, std::vector<NodeId>& order, std::size_t wanted, std::span<const NodeId> current,
                     std::span<const NodeId> avoid) {
  if (!view.has(Feature::kDiskUse) || order.size() <= wanted) return;
  std::vector<std::tuple<bool, double, bool, std::size_t, NodeId>> ranked;
  for (std::size_t i = 1; i < order.size(); ++i) {
    const bool is_new = std::ranges::count(current, order[i]) == 0;
    const std::uint64_t replicas = count_of(view.open_replicas(), order[i]) + (is_new ? 1 : 0);
    ranked.emplace_back(std::ranges::count(avoid, order[i]) > 0,
                        static_cast<double>(replicas) / disk_weight(view, order[i]), is_new, i, order[i]);
  }
  std::ranges::sort(ranked);
  std::ranges::transform(ranked, order.begin() + 1, [](const auto& rank) { return std::get<NodeId>(rank); });
  const auto avoided = std::find_first_of(order.begin() + 1, order.end(), avoid.begin(), avoid.end());
  spread_over_racks(view.nodes(), std::span(order.begin(), avoided));
  spread_over_racks(view.nodes(), std::span(avoided, order.end()), std::span(order.begin(), avoided));
}

void add_draining_nodes(const View& view, std::vector<NodeId>& order) {
  if (!view.has(Feature::kDiskUse)) return;
  for (const auto& [id, node] : view.nodes()) {
    if (node.draining && node.serves() && std::ranges::count(order, id) == 0) order.push_back(id);
  }
}

Result<std::vector<NodeId>> replicas_from(const Nodes& nodes, std::vector<NodeId> candidates, std::size_t wanted) {
  if (candidates.empty()) return fail(ErrorCode::kUnavailable, "no node is up");
  const std::size_t fewest = fewest_replicas(nodes, wanted);
  if (candidates.size() < fewest) add_fallback_nodes(nodes, candidates);
  if (candidates.size() < fewest) {
    return fail(ErrorCode::kUnavailable,
                fmt::format("{} of the {} nodes that a segment needs at least are up", candidates.size(), fewest));
  }
  candidates.resize(std::min(candidates.size(), wanted));
  return candidates;
}

bool needs(const View& view, const SegmentInfo& segment, NodeId node) {
  if (!segment.has_replica(node)) return false;
  const auto counts = [&](NodeId other) {
    const NodeInfo* info = other == node ? nullptr : view.find_node(other);
    if (info == nullptr) return false;
    if (segment.sealed()) return info->state == NodeState::kUp;
    return info->state != NodeState::kRemoved && view.original(segment, other);
  };
  const auto others = static_cast<std::size_t>(std::ranges::count_if(segment.replicas, counts));
  if (segment.sealed()) return others == 0 && segment.end > segment.base;
  // With E replicas and an ack quorum of E/2+1, finding the end takes E - (E/2+1) + 1 responses.
  const std::size_t replicas = segment.replicas.size();
  return others < replicas - replicas / 2 && view.original(segment, node);
}

bool is_lost_without(const View& view, const SegmentInfo& segment, NodeId node) {
  if (segment.sealed()) return !segment.fully_uploaded() && needs(view, segment, node);
  if (!segment.has_replica(node) || !view.original(segment, node)) return false;
  const auto works = [&](NodeId other) { return other != node && view.is_up(other) && view.original(segment, other); };
  const std::size_t replicas = segment.replicas.size();
  return static_cast<std::size_t>(std::ranges::count_if(segment.replicas, works)) < replicas - replicas / 2;
}

std::uint64_t thin_without(const View& view, NodeId node) {
  const auto stays = [&](NodeId id) { return id != node && view.stays(id); };
  const auto staying = static_cast<std::size_t>(std::ranges::count_if(std::views::keys(view.nodes()), stays));
  std::uint64_t thin = 0;
  for (const auto& [name, partition] : view.partitions()) {
    const std::size_t wanted = std::min<std::size_t>(partition->topic->replicas_wanted, staying);
    for (const SegmentInfo& segment : partition->segments.local()) {
      if (!segment.has_replica(node)) continue;
      if (static_cast<std::size_t>(std::ranges::count_if(segment.replicas, stays)) < wanted) ++thin;
    }
  }
  return thin;
}

bool enough_holders(const View& view, const PartitionInfo& partition, const SegmentInfo& segment) {
  const auto good = std::ranges::count_if(segment.replicas, [&](NodeId holder) { return view.stays(holder); });
  return static_cast<std::uint64_t>(good) >= partition.topic->replicas_wanted;
}

bool held_beside(const View& view, const SegmentInfo& segment, NodeId node) {
  return std::ranges::any_of(segment.replicas, [&](NodeId holder) { return holder != node && view.is_up(holder); });
}

bool better_placement_exists(const View& view, const PartitionInfo& partition, std::span<const NodeId> restarting) {
  const SegmentInfo& open = partition.last();
  std::vector<NodeId> order = placement_order(view.nodes(), open.leader);
  if (order.size() < fewest_replicas(view.nodes(), partition.topic->replicas_wanted)) return false;
  if (open.replicas.size() > partition.topic->replicas_wanted) return true;
  const NodeInfo& best = *view.find_node(order.front());
  const bool followers_can_leave =
      !view.has(Feature::kDiskUse) || !std::ranges::all_of(order, [&](NodeId node) { return open.has_replica(node); });
  std::size_t healthy = 0;
  for (const NodeId replica : open.replicas) {
    const NodeInfo* node = view.find_node(replica);
    if (node == nullptr || node->state == NodeState::kRemoved || !view.original(open, replica)) return true;
    if (node->draining && !best.draining && (replica == open.leader || followers_can_leave)) return true;
    const bool returns = std::ranges::find(restarting, replica) != restarting.end();
    if (returns || node->serves() || (node->state == NodeState::kUp && !best.serves())) ++healthy;
  }
  const std::size_t preferred = order.size();
  add_draining_nodes(view, order);
  const std::size_t possible = std::min<std::size_t>(partition.topic->replicas_wanted, order.size());
  if (healthy < possible) return true;
  const Nodes& nodes = view.nodes();
  return has_racks(nodes) &&
         count_racks(nodes, open.replicas) < std::min(possible, count_racks(nodes, std::span(order).first(preferred)));
}

bool must_hand_over(const View& view, const PartitionInfo& partition) {
  const NodeInfo* leader = view.find_node(partition.last().leader);
  if (leader == nullptr || leader->degradation == Degradation::kNone) return false;
  const std::vector<NodeId> order = placement_order(view.nodes(), leader->id);
  return !order.empty() && view.find_node(order.front())->serves();
}

bool leads_what_others_can(const View& view, NodeId node) {
  if (count_of(view.segments_led(), node) == 0) return false;
  for (std::size_t i = View::kStripes; i-- > 0;) {  // a node hands over the last stripes last
    for (const auto& [name, partition] : view.stripe(i).partitions) {
      const bool leads = partition->last().leader == node && partition->last().state == SegmentState::kOpen;
      if (leads && must_hand_over(view, *partition)) return true;
    }
  }
  return false;
}

bool can_avoid_slow_replicas(const View& view, const PartitionInfo& partition, std::span<const NodeId> slow) {
  const auto is_slow = [slow](NodeId node) { return std::ranges::find(slow, node) != slow.end(); };
  const NodeId leader = partition.last().leader;
  std::vector<NodeId> order = placement_order(view.nodes(), leader, slow);
  if (order.size() < fewest_replicas(view.nodes(), partition.topic->replicas_wanted)) return false;
  if (is_slow(leader) && !is_slow(order.front())) return true;
  add_draining_nodes(view, order);
  order.resize(std::min<std::size_t>(order.size(), partition.topic->replicas_wanted));
  return std::ranges::any_of(slow, [&](NodeId node) { return std::ranges::find(order, node) == order.end(); });
}

}  // namespace walrus::metadata
