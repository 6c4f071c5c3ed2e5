#include "metadata/state/partitions/holder_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>
#include <vector>

#include "metadata/state/nodes/placement.h"
#include "metadata/state/partitions/cleaning_table.h"

namespace walrus::metadata {
namespace {

struct Holding {
  PartitionPtr partition;
  const SegmentInfo* segment;
  NodeId node;
};

/// The segment that the command names, if it is sealed and the command's node still has the disk of that incarnation.
template <class Command>
Result<Holding> find_holding(const Draft& draft, const Command& command) {
  const PartitionPtr partition = draft.find_partition(PartitionId(command.topic_id()));
  const SegmentInfo* segment = partition ? partition->find(SegmentId(command.segment_id())) : nullptr;
  if (segment == nullptr) return fail(ErrorCode::kNotFound, "no such segment");
  if (!segment->sealed()) return fail(ErrorCode::kConflict, "the segment is not sealed");
  if (segment->evicted) return fail(ErrorCode::kConflict, "the segment was evicted");
  const NodeInfo* node = draft.find_node(NodeId(command.node_id()));
  if (node == nullptr || node->state == NodeState::kRemoved) return fail(ErrorCode::kNotFound, "no such node");
  if (node->incarnation != command.incarnation()) return fail(ErrorCode::kConflict, "another disk by now");
  return Holding{.partition = partition, .segment = segment, .node = node->id};
}

}  // namespace

Status add_holder(Draft& draft, const AddHolder& command) {
  WALRUS_ASSIGN(const Holding holding, find_holding(draft, command));
  const SegmentInfo& segment = *holding.segment;
  if (segment.hash != command.hash()) return fail(ErrorCode::kConflict, "the segment was sealed with another content");
  if (segment.has_replica(holding.node)) return {};
  if (command.version() < segment.discarded) {
    return fail(ErrorCode::kConflict, "copies of the segment were discarded since this one was begun");
  }
  const Discard* discard = segment.discard_of(holding.node);
  // If all other replicas are lost, this replica is listed although it was to be discarded.
  if (discard != nullptr && !segment.lost()) return fail(ErrorCode::kConflict, "the copy is to be discarded");
  if (segment.lost()) --draft.lost_segments_for_writing();
  auto partition = std::make_shared<PartitionInfo>(*holding.partition);
  SegmentInfo& held = segment_for_writing(*partition, holding.segment->id);
  held.replicas.push_back(holding.node);
  std::erase_if(held.discards, [&](const Discard& each) { return each.node == holding.node; });
  draft.put_partition(std::move(partition));
  return {};
}

Status drop_holder(Draft& draft, Version index, const DropHolder& command) {
  WALRUS_ASSIGN(const Holding holding, find_holding(draft, command));
  const SegmentInfo& segment = *holding.segment;
  if (!segment.has_replica(holding.node)) return {};
  // Each node that drops its replica has seen another holder up, but two may do so at once.
  if (!held_beside(draft, segment, holding.node)) return fail(ErrorCode::kConflict, "no other holder is up");
  auto partition = std::make_shared<PartitionInfo>(*holding.partition);
  SegmentInfo& changed = segment_for_writing(*partition, holding.segment->id);
  std::erase(changed.replicas, holding.node);
  changed.discarded = index;  // an earlier AddHolder may still be in flight
  draft.put_partition(std::move(partition));
  return {};
}

Status discard_copy(Draft& draft, Version index, const DiscardCopy& command) {
  WALRUS_ASSIGN(const Holding holding, find_holding(draft, command));
  const SegmentInfo& segment = *holding.segment;
  if (segment.has_replica(holding.node)) return fail(ErrorCode::kConflict, "the node is a holder");
  if (segment.discard_of(holding.node) != nullptr) return {};
  if (!enough_holders(draft, *holding.partition, segment)) {
    return fail(ErrorCode::kConflict,
                fmt::format("fewer than {} other holders are up", holding.partition->topic->replicas_wanted));
  }
  auto partition = std::make_shared<PartitionInfo>(*holding.partition);
  SegmentInfo& changed = segment_for_writing(*partition, holding.segment->id);
  changed.discards.push_back({.node = holding.node, .version = index});
  changed.discarded = index;
  draft.put_partition(std::move(partition));
  return {};
}

Status confirm_discard(Draft& draft, const ConfirmDiscard& command) {
  WALRUS_ASSIGN(const Holding holding, find_holding(draft, command));
  const Discard* discard = holding.segment->discard_of(holding.node);
  if (discard == nullptr || discard->version != command.version()) return {};
  auto partition = std::make_shared<PartitionInfo>(*holding.partition);
  std::erase(segment_for_writing(*partition, holding.segment->id).discards, *discard);
  draft.put_partition(std::move(partition));
  return {};
}

void remove_from_holders(Draft& draft, NodeId node) {
  const auto concerned = [node](const SegmentInfo& segment) {
    return segment.sealed() && (segment.has_replica(node) || segment.discard_of(node) != nullptr);
  };
  const auto holds_staged = [&](const PartitionInfo& partition) {
    return partition.cleaning->staged() != nullptr && concerned(*partition.cleaning->staged());
  };
  std::vector<PartitionPtr> partitions;
  for (const View::Stripe& stripe : draft.stripes()) {
    for (const auto& [name, partition] : stripe.partitions) {
      if (holds_staged(*partition) || std::ranges::any_of(partition->segments.local(), concerned)) {
        partitions.push_back(partition);
      }
    }
  }
  for (const PartitionPtr& before : partitions) {
    auto partition = std::make_shared<PartitionInfo>(*before);
    if (holds_staged(*partition)) cancel_cleaning(*partition);
    for (const SegmentInfo& held : before->segments.local() | std::views::filter(concerned)) {
      SegmentInfo& segment = partition->segments.change(*before->segments.position_of(held.id));
      std::erase_if(segment.discards, [node](const Discard& discard) { return discard.node == node; });
      if (std::erase(segment.replicas, node) > 0 && segment.lost()) ++draft.lost_segments_for_writing();
    }
    draft.put_partition(std::move(partition));
  }
}

}  // namespace walrus::metadata
