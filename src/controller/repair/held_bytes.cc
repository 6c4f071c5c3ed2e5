#include "controller/repair/held_bytes.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "metadata/state/nodes/disk_space.h"

namespace walrus::controller {

HeldBytes::HeldBytes(const metadata::View& view) : nodes_(view.nodes()) {
  for (const auto& [id, node] : nodes_) {
    if (node.stays()) disks_[id].weight = metadata::disk_weight(view, id);
  }
}

HeldBytes HeldBytes::of_all(const metadata::View& view) {
  HeldBytes held(view);
  for (const auto& [name, partition] : view.partitions()) held.add(*partition);
  return held;
}

void HeldBytes::add(const metadata::PartitionInfo& partition) {
  for (const metadata::SegmentInfo& segment : partition.segments.local()) {
    const auto bytes = static_cast<double>(segment.bytes);
    if (!segment.replicas.empty()) segment_bytes_ += bytes;
    for (const NodeId holder : segment.replicas) {
      if (const auto disk = disks_.find(holder); disk != disks_.end()) disk->second.bytes += bytes;
    }
  }
}

bool HeldBytes::is_clearly_fuller(const Disk& one, const Disk& other) {
  constexpr auto kSlack = static_cast<double>(limits::kBalanceSlackBytes);
  return 0.9 * one.share() > other.share() && one.share(-kSlack) > other.share(kSlack);
}

bool HeldBytes::lacks_share(NodeId node) const {
  const auto own = disks_.find(node);
  return own != disks_.end() && own->second.bytes < segment_bytes_ &&
         std::ranges::any_of(disks_, [&](const auto& other) { return is_clearly_fuller(other.second, own->second); });
}

std::optional<NodeId> HeldBytes::fullest(std::vector<NodeId> holders) const {
  std::erase_if(holders, [this](NodeId holder) { return !disks_.contains(holder); });
  std::optional<NodeId> found;
  for (const NodeId holder : metadata::in_fullest_racks(nodes_, holders)) {
    if (!found || disks_.at(holder).share() >= disks_.at(*found).share()) found = holder;
  }
  return found;
}

bool HeldBytes::should_move(const metadata::SegmentInfo& segment, NodeId node) const {
  if (!segment.sealed() || segment.bytes == 0 || segment.has_replica(node) || !segment.discards.empty()) return false;
  std::vector<NodeId> holders = segment.replicas;
  holders.insert(holders.begin(), node);
  const std::optional<NodeId> from = fullest(std::move(holders));
  if (!from || !disks_.contains(node)) return false;
  const auto bytes = static_cast<double>(segment.bytes);
  return is_clearly_fuller(disks_.at(*from), disks_.at(node)) &&
         disks_.at(*from).share(-bytes) >= disks_.at(node).share(bytes);
}

std::optional<NodeId> HeldBytes::relieve_fullest(const metadata::SegmentInfo& segment) {
  const std::optional<NodeId> found = fullest(segment.replicas);
  if (found) disks_[*found].bytes -= static_cast<double>(segment.bytes);
  return found;
}

}  // namespace walrus::controller
