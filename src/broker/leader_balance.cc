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
/// For this much longer a node waits for the moves of others, after which the next plan may have some for itself.
constexpr auto kOthersTime = std::chrono::minutes(1);
/// One event may roll a partition three times: for a new leader, for more replicas, and for balance. A partition that
/// rolls more often is busy, and changes its leader anyway.
constexpr std::size_t kMaxRollsPerCause = 3;
constexpr std::size_t kMovedAtATime = 256;

bool node_began_to_serve(const metadata::View& before, const metadata::View& now) {
  return std::ranges::any_of(std::views::values(now.nodes()), [&](const metadata::NodeInfo& node) {
    const metadata::NodeInfo* earlier = before.find_node(node.id);
    return metadata::can_lead(node) && (earlier == nullptr || !metadata::can_lead(*earlier));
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
  if (change.nodes()) {
    planned_.clear();
    next_plan_ = {};
  }
  if ((change.nodes() && node_began_to_serve(before, now)) || (change.partitions() && leader_is_lost(before, now))) {
    cause_ = {.version = now.version(), .settled_at = time + kSettleTime};
  }
}

std::vector<metadata::LeaderMove> LeaderBalance::moves(const metadata::View& view, io::TimePoint time) {
  if (!cause_) return {};
  if (!even_ && time >= next_plan_) {
    const auto movable = [&view, cause = cause_->version](const metadata::PartitionInfo& partition) {
      return view.has(metadata::Feature::kBalance) && may_move(partition, cause);
    };
    planned_ = metadata::plan_leader_moves(view, movable);
    next_plan_ = time + view.scan_interval();
    const bool is_empty = planned_.empty();
    std::erase_if(planned_, [this](const auto& move) { return move.partition->last().leader != self_; });
    even_ = is_empty || (planned_.empty() && time >= cause_->settled_at + kOthersTime);
  }
  if (even_ && time >= cause_->settled_at) cause_.reset();
  std::vector<metadata::LeaderMove> moves;
  std::erase_if(planned_, [&](const metadata::LeaderMove& move) {
    if (moves.size() == kMovedAtATime) return false;
    const metadata::PartitionPtr now = view.find_partition(move.partition->id);
    if (!now || now->last().epoch != move.partition->last().epoch ||
        now->last().state != metadata::SegmentState::kOpen) {
      return true;
    }
    moves.push_back({now, move.to});
    return false;
  });
  return moves;
}

}  // namespace walrus::broker
