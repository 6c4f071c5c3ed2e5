#include "leader/segment_placement.h"

#include <algorithm>
#include <chrono>

#include "base/limits.h"
#include "base/planted_bug.h"
#include "metadata/state/nodes/full_disks.h"
#include "metadata/state/nodes/placement.h"

namespace walrus::leader {
namespace {

/// After a replica has failed, the minimum age of a segment before it is rolled to the same nodes.
constexpr auto kSameReplicasDelay = std::chrono::minutes(1);
/// The reserved disk space has room for failovers of hundreds of segments of this size.
constexpr std::uint64_t kSmallCopyBytes = 16 * limits::kKiB;
constexpr std::uint64_t kWorthFreeingBytes = limits::kMiB;

}  // namespace

metadata::PartitionPtr SegmentPlacement::partition_in(const metadata::View& view) const {
  metadata::PartitionPtr partition = view.find_partition(partition_);
  return partition && partition->last().epoch == leader_.epoch() ? partition : nullptr;
}

bool SegmentPlacement::better_exists(io::Duration regrow_delay, std::span<const NodeId> restarting) const {
  if (!leader_.opened() || context_.loop.now() - opened_ < regrow_delay) return false;
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = partition_in(*view);
  return partition && metadata::better_placement_exists(*view, *partition, restarting);
}

bool SegmentPlacement::must_hand_over() const {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::NodeInfo* self = view->find_node(context_.options.self);
  if (self == nullptr || self->serves() || !leader_.opened()) return false;
  const metadata::PartitionPtr partition = partition_in(*view);
  const bool can_leave = self->degradation != metadata::Degradation::kDiskFull || can_drain_without_own_disk();
  return can_leave && partition && metadata::must_hand_over(*view, *partition);
}

bool SegmentPlacement::gains_without_slow_replicas(bool in_grace) const {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = partition_in(*view);
  if (!partition) return false;
  // A node that is away mostly comes back soon. Catching up then costs less than two rolls and their repairs.
  const auto is_here = [&](NodeId node) {
    return node == context_.options.self || (view->is_up(node) && view->find_node(node)->serves());
  };
  if (in_grace && std::ranges::none_of(leader_.lagging(), is_here)) return false;
  // A slow replica would be as slow in the next segment, but a failed one is replaced by a complete one there.
  const bool heals = leader_.replica_failed() && context_.loop.now() - opened_ >= kSameReplicasDelay;
  return heals || metadata::can_avoid_slow_replicas(*view, *partition, leader_.lagging());
}

Status SegmentPlacement::check_follower_space() const {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = metadata::any_disk_is_full(*view) ? partition_in(*view) : nullptr;
  return partition ? metadata::check_follower_space(*view, *partition) : Status();
}

bool SegmentPlacement::can_leave_full_disks(bool own_is_full) const {
  if (planted(PlantedBug::kRollToFullNode)) return true;
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = partition_in(*view);
  const std::span<const NodeId> full(&context_.options.self, own_is_full ? 1 : 0);
  return partition && can_drain_without_own_disk() && metadata::next_segment_has_space(*view, *partition, full) &&
         may_end_after_failure();
}

bool SegmentPlacement::should_seal_on_full_disks(std::uint64_t bytes) const {
  if (bytes <= kSmallCopyBytes || !leader_.drained()) return false;
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::NodeInfo* self = view->find_node(context_.options.self);
  const bool own_is_full = self != nullptr && self->degradation == metadata::Degradation::kDiskFull;
  const bool followers_are_full = !check_follower_space();
  if (bytes >= kWorthFreeingBytes) return own_is_full || followers_are_full;
  const bool needs_spare = leader_.replicas() % 2 == 0;
  return followers_are_full && (needs_spare || leader_.holders().size() < leader_.replicas());
}

/// When a healthy node takes over from a degraded one, the failure does not repeat.
bool SegmentPlacement::may_end_after_failure() const {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = partition_in(*view);
  if (!partition || metadata::must_hand_over(*view, *partition)) return true;
  return context_.backoff->allows_end(partition_, leader_.epoch(), leader_.high_watermark() > leader_.base());
}

}  // namespace walrus::leader
