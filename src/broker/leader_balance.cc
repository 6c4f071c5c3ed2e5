#include "broker/leader_balance.h"

#include <algorithm>
#include <ranges>

#include "base/limits.h"
#include "broker/view_change.h"
#include "metadata/state/nodes/placement.h"
#include "metadata/state/partitions/changed_partitions.h"

namespace walrus::broker {
namespace {

constexpr auto kSettleTime = limits::kRegrowDelay + std::chrono::seconds(5);
/// One event may roll a partition three times: for a new leader, for more replicas, and for balance. A partition that
/// rolls more often is busy, and changes its leader anyway.
constexpr std::size_t kMaxRollsPerCause = 3;
constexpr std::uint64_t kMovedAtATime = 256;
constexpr std::size_t kMaxCandidates = 16 * kMovedAtATime;

bool can_lead(const metadata::NodeInfo& node) { return node.stays() && node.serves(); }

bool node_began_to_serve(const metadata::View& before, const metadata::View& now) {
  return std::ranges::any_of(std::views::values(now.nodes()), [&](const metadata::NodeInfo& node) {
    const metadata::NodeInfo* earlier = before.find_node(node.id);
    return can_lead(node) && (earlier == nullptr || !can_lead(*earlier));
  });
}

/// Includes a leader that restarts so quickly that it never counts as down.
bool leader_is_lost(const metadata::View& before, const metadata::View& now) {
  bool lost = false;
  metadata::each_changed_partition(
      &before, now, [&](const metadata::PartitionInfo* earlier, const metadata::PartitionInfo& partition) {
        constexpr auto kSealing = metadata::SegmentState::kSealing;
        lost |= partition.last().state == kSealing && (earlier == nullptr || earlier->last().state != kSealing);
      });
  return lost;
}

bool may_move(const metadata::PartitionInfo& partition, metadata::Version cause) {
  const std::size_t segments = partition.segments.size();
  return partition.last().state == metadata::SegmentState::kOpen &&
         partition.segments[segments - std::min(segments, kMaxRollsPerCause)].epoch.value() <= cause;
}

}  // namespace

void LeaderBalance::on_view(const metadata::View& before, const metadata::View& now, io::TimePoint time) {
  const ViewChange change(before, now);
  if (change.partitions_or_nodes() || now.level() != before.level()) even_ = false;
  if ((change.nodes() && node_began_to_serve(before, now)) || (change.partitions() && leader_is_lost(before, now))) {
    cause_ = {.version = now.version(), .settled_at = time + kSettleTime};
  }
}

LeaderBalance::Moves LeaderBalance::moves(const metadata::View& view, io::TimePoint time) {
  if (!cause_ || time < next_choice_ || (even_ && time < cause_->settled_at)) return {};
  Moves moves;
  metadata::SegmentsLed led;
  for (const auto& [id, node] : view.nodes()) {
    if (can_lead(node)) led[id] = 0;
  }
  std::uint64_t total = 0;
  for (const auto& [id, count] : view.segments_led()) {
    if (const auto leader = led.find(id); leader != led.end()) total += leader->second = count;
  }
  std::uint64_t too_many = 0;
  if (const auto own = led.find(self_); own != led.end() && view.level() >= metadata::kBalanceLevel) {
    const std::uint64_t leads = own->second;
    const std::uint64_t share = (total + led.size() - 1) / led.size();
    const bool uneven = leads * led.size() * 5 > total * 6 && leads > std::ranges::min(std::views::values(led)) + 1;
    if (uneven) too_many = std::max<std::uint64_t>(leads - share, 1);
    for (const auto& [id, count] : led) {
      if (count >= share || count + 1 >= leads) moves.avoid.push_back(id);
    }
  }
  if (too_many > 0) choose(view, too_many, moves);
  even_ = moves.partitions.empty();
  if (even_ && too_many > 0) next_choice_ = time + view.scan_interval();
  if (even_ && time >= cause_->settled_at) cause_.reset();
  return moves;
}

/// Prefers partitions that can be transferred to one of their replicas: they need no new segment. The last few
/// partitions are chosen from stripe 0 on, so that all shards agree on them.
void LeaderBalance::choose(const metadata::View& view, std::uint64_t too_many, Moves& moves) {
  const std::size_t wanted = std::min(too_many, kMovedAtATime);
  const std::size_t first = too_many > kMovedAtATime ? first_stripe_ : 0;
  const auto may_lead = [&](NodeId node) { return std::ranges::count(moves.avoid, node) == 0; };
  std::vector<metadata::PartitionPtr> others;
  for (std::size_t i = 0;
       i < metadata::View::kStripes && moves.partitions.size() < wanted && others.size() < kMaxCandidates; ++i) {
    const std::size_t stripe = (first + i) % metadata::View::kStripes;
    if (moves.partitions.empty() && others.empty()) first_stripe_ = stripe;
    for (const auto& [name, partition] : view.stripe(stripe).partitions) {
      if (partition->last().leader != self_ || !may_move(*partition, cause_->version)) continue;
      (std::ranges::any_of(partition->last().replicas, may_lead) ? moves.partitions : others).push_back(partition);
    }
  }
  moves.partitions.insert(moves.partitions.end(), others.begin(), others.end());
  moves.partitions.resize(std::min(moves.partitions.size(), wanted));
}

}  // namespace walrus::broker
