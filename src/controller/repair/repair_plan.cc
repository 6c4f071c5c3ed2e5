#include "controller/repair/repair_plan.h"

#include <algorithm>

#include "metadata/state/feature_level.h"
#include "metadata/state/nodes/placement.h"

namespace walrus::controller {

namespace {

template <class Change>
void address(Change& change, const metadata::View& view, const metadata::PartitionInfo& partition,
             const metadata::SegmentInfo& segment, NodeId node) {
  const metadata::NodeInfo* info = view.find_node(node);
  change.set_topic_id(partition.id.value());
  change.set_segment_id(segment.id.value());
  change.set_node_id(node.value());
  change.set_incarnation(info != nullptr ? info->incarnation : 0);
}

/// A node that is down may come back with all of its replicas, and a drain may be cancelled.
bool may_return(const metadata::View& view, NodeId holder) {
  const metadata::NodeInfo* node = view.find_node(holder);
  if (node == nullptr || node->state == metadata::NodeState::kRemoved) return false;
  return !node->draining || view.has(metadata::Feature::kDiskUse);
}

std::vector<NodeId> candidates_for(const metadata::View& view, const metadata::SegmentInfo& segment,
                                   const DepartedNodes& departed) {
  std::vector<NodeId> candidates = metadata::placement_order(view.nodes(), segment.leader);
  std::erase_if(candidates, [&](NodeId node) { return segment.has_replica(node) || departed.has_departed(node); });
  std::vector<NodeId> holders = segment.replicas;
  std::erase_if(holders, [&](NodeId node) { return departed.has_departed(node); });
  metadata::spread_over_racks(view.nodes(), candidates, holders);
  return candidates;
}

/// If two holders share a rack, plans a replica in a rack that has none. One of the two holders then becomes surplus.
void plan_another_rack(const metadata::View& view, const metadata::SegmentInfo& segment, const DepartedNodes& departed,
                       RepairPlan& plan) {
  const metadata::Nodes& nodes = view.nodes();
  if (!metadata::has_racks(nodes) || metadata::count_racks(nodes, segment.replicas) == segment.replicas.size()) return;
  plan.candidates = candidates_for(view, segment, departed);
  std::erase_if(plan.candidates,
                [&](NodeId node) { return metadata::count_in_rack(nodes, segment.replicas, node) > 0; });
  plan.missing = plan.candidates.empty() ? 0 : 1;
}

}  // namespace

RepairPlan plan_repair(const metadata::View& view, const metadata::PartitionInfo& partition,
                       const metadata::SegmentInfo& segment, const DepartedNodes& departed) {
  RepairPlan plan;
  if (segment.evicted) return plan;
  plan.sources.reserve(segment.replicas.size());
  std::size_t counted = 0;  // holders that have not departed
  std::size_t up = 0;       // counted holders that are up
  std::optional<NodeId> gone;
  std::optional<NodeId> last_up;
  for (const NodeId holder : segment.replicas) {
    const bool holder_up = view.is_up(holder);
    if (departed.has_departed(holder)) {
      if (!gone || !may_return(view, holder)) gone = holder;
    } else {
      ++counted;
      if (holder_up) {
        ++up;
        last_up = holder;
      }
    }
    if (holder_up) plan.sources.push_back(holder);
  }
  const std::size_t wanted =
      std::min<std::size_t>(partition.topic->replicas_wanted, std::max<std::size_t>(1, departed.present()));
  if (counted < wanted) {
    plan.missing = wanted - counted;
    plan.candidates = candidates_for(view, segment, departed);
  } else if (segment.replicas.size() < partition.topic->replicas_wanted) {  // all nodes that stay are holders
    metadata::add_draining_nodes(view, plan.candidates);
    std::erase_if(plan.candidates, [&](NodeId node) { return segment.has_replica(node); });
    plan.missing = plan.candidates.empty() ? 0 : 1;
  } else if (up == wanted && up == segment.replicas.size()) {
    plan_another_rack(view, segment, departed, plan);
  }
  // A holder that may return is surplus only when others hold as many replicas as the topic wants.
  if (gone && up >= (may_return(view, *gone) ? partition.topic->replicas_wanted : wanted)) {
    plan.surplus = gone;
  } else if (up > partition.topic->replicas_wanted) {
    plan.surplus = last_up;
  }
  return plan;
}

metadata::Command add_holder(const metadata::View& view, const metadata::PartitionInfo& partition,
                             const metadata::SegmentInfo& segment, NodeId node, metadata::Version seen) {
  metadata::Command command;
  address(*command.mutable_add_holder(), view, partition, segment, node);
  command.mutable_add_holder()->set_hash(segment.hash);
  command.mutable_add_holder()->set_version(seen);
  return command;
}

metadata::Command drop_holder(const metadata::View& view, const metadata::PartitionInfo& partition,
                              const metadata::SegmentInfo& segment, NodeId node) {
  metadata::Command command;
  address(*command.mutable_drop_holder(), view, partition, segment, node);
  return command;
}

metadata::Command discard_copy(const metadata::View& view, const metadata::PartitionInfo& partition,
                               const metadata::SegmentInfo& segment, NodeId node) {
  metadata::Command command;
  address(*command.mutable_discard_copy(), view, partition, segment, node);
  return command;
}

metadata::Command confirm_discard(const metadata::View& view, const metadata::PartitionInfo& partition,
                                  const metadata::SegmentInfo& segment, NodeId node) {
  metadata::Command command;
  address(*command.mutable_confirm_discard(), view, partition, segment, node);
  const metadata::Discard* discard = segment.discard_of(node);
  command.mutable_confirm_discard()->set_version(discard != nullptr ? discard->version : 0);
  return command;
}

}  // namespace walrus::controller
