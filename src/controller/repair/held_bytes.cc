#include "controller/repair/held_bytes.h"

#include <utility>

#include "base/limits.h"

namespace walrus::controller {

HeldBytes::HeldBytes(const metadata::Nodes& nodes) : nodes_(nodes) {
  for (const auto& [id, node] : nodes) {
    if (node.stays()) bytes_[id] = 0;
  }
}

HeldBytes::HeldBytes(const metadata::View& view) : HeldBytes(view.nodes()) {
  for (const auto& [name, partition] : view.partitions()) add(*partition);
}

void HeldBytes::add(const metadata::PartitionInfo& partition) {
  for (const metadata::SegmentInfo& segment : partition.segments.local()) {
    for (const NodeId holder : segment.replicas) {
      if (const auto held = bytes_.find(holder); held != bytes_.end()) {
        held->second += segment.bytes;
        total_ += segment.bytes;
      }
    }
  }
}

std::uint64_t HeldBytes::of(NodeId node) const {
  const auto held = bytes_.find(node);
  return held == bytes_.end() ? 0 : held->second;
}

bool HeldBytes::lacks_share(NodeId node) const {
  return bytes_.contains(node) && of(node) < average() - average() / 10 &&
         average() - of(node) > limits::kBalanceSlackBytes;
}

std::optional<NodeId> HeldBytes::fullest(std::vector<NodeId> holders) const {
  std::erase_if(holders, [this](NodeId holder) { return !bytes_.contains(holder); });
  std::optional<NodeId> found;
  for (const NodeId holder : metadata::in_fullest_racks(nodes_, holders)) {
    if (!found || of(holder) >= of(*found)) found = holder;
  }
  return found;
}

bool HeldBytes::should_move(const metadata::SegmentInfo& segment, NodeId node) const {
  if (!segment.sealed() || segment.bytes == 0 || segment.has_replica(node) || !segment.discards.empty()) return false;
  std::vector<NodeId> holders = segment.replicas;
  holders.insert(holders.begin(), node);
  const std::optional<NodeId> from = fullest(std::move(holders));
  return from && of(*from) > average() && of(*from) >= of(node) + 2 * segment.bytes;
}

std::optional<NodeId> HeldBytes::relieve_fullest(const metadata::SegmentInfo& segment) {
  const std::optional<NodeId> found = fullest(segment.replicas);
  if (found) bytes_[*found] -= segment.bytes;
  return found;
}

}  // namespace walrus::controller
