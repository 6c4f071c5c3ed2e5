#include "metadata/state/partitions/sealing.h"

#include <algorithm>

#include "metadata/state/nodes/placement.h"

namespace walrus::metadata {

bool can_work_on(const View& view, const SegmentInfo& segment, NodeId node) {
  return view.is_up(node) && view.original(segment, node);
}

bool disk_is_gone(const View& view, const SegmentInfo& segment, NodeId node) {
  const NodeInfo* known = view.find_node(node);
  return known == nullptr || known->state == NodeState::kRemoved || !view.original(segment, node);
}

bool end_can_be_found(const View& view, const SegmentInfo& segment) {
  const auto left = static_cast<std::size_t>(
      std::ranges::count_if(segment.replicas, [&](NodeId replica) { return !disk_is_gone(view, segment, replica); }));
  // With E replicas and an ack quorum of E/2+1, finding the end takes E - (E/2+1) + 1 responses.
  return left >= segment.replicas.size() - segment.replicas.size() / 2;
}

bool only_damage_can_hide_end(const View& view, const SegmentInfo& segment) {
  return (segment.state == SegmentState::kSealing || segment.replicas.size() == 1) &&
         std::ranges::all_of(segment.replicas, [&](NodeId replica) {
           return view.is_up(replica) || disk_is_gone(view, segment, replica);
         });
}

std::optional<NodeId> choose_spare(const View& view, const SegmentInfo& segment) {
  const auto works = [&](NodeId node) { return can_work_on(view, segment, node); };
  const auto up = static_cast<std::size_t>(std::ranges::count_if(segment.replicas, works));
  if (!view.has(Feature::kSpareHolders) || segment.lose_data || 2 * up != segment.replicas.size()) return std::nullopt;
  for (const NodeId node : placement_order(view.nodes(), segment.leader)) {
    if (!segment.has_replica(node) && works(node)) return node;
  }
  return std::nullopt;
}

std::optional<NodeId> choose_recoverer(const View& view, const SegmentInfo& segment) {
  // Starts after the last recoverer, so that each replica has its turn: the cause of its failure may stop others, too.
  const auto last = std::ranges::find(segment.replicas, segment.recoverer);
  const auto begin = last == segment.replicas.end() ? 0 : last - segment.replicas.begin();
  const std::size_t count = segment.replicas.size();
  for (const bool is_degraded : {false, true}) {
    for (std::size_t i = 0; i < count; ++i) {
      const NodeId replica = segment.replicas[(static_cast<std::size_t>(begin) + i) % count];
      const bool free = replica != segment.leader && replica != segment.recoverer;
      if (free && can_work_on(view, segment, replica) && view.find_node(replica)->serves() != is_degraded) {
        return replica;
      }
    }
  }
  // The leader is better than no recoverer. An open segment that the leader may still append to is left to it, unless
  // the other replicas can never again form a quorum with it, or a spare can.
  const bool leader_is_new = segment.state == SegmentState::kSealing && segment.leader != segment.recoverer;
  const bool alone = segment.state == SegmentState::kOpen && std::ranges::all_of(segment.replicas, [&](NodeId replica) {
                       return replica == segment.leader || disk_is_gone(view, segment, replica);
                     });
  const bool has_spare = segment.state == SegmentState::kOpen && choose_spare(view, segment).has_value();
  if ((leader_is_new || alone || has_spare) && can_work_on(view, segment, segment.leader)) return segment.leader;
  return std::nullopt;
}

Command begin_seal(const PartitionInfo& partition, NodeId recoverer) {
  Command command;
  BeginSeal& begin = *command.mutable_begin_seal();
  begin.set_topic_id(partition.id.value());
  begin.set_segment_id(partition.last().id.value());
  begin.set_epoch(partition.last().epoch.value());
  begin.set_expected_seal_epoch(partition.last().seal_epoch.value());
  begin.set_recoverer(recoverer.value());
  return command;
}

Command begin_seal_losing_data(const View& view, const PartitionInfo& partition) {
  const auto left = std::ranges::find_if(
      partition.last().replicas, [&](NodeId replica) { return !disk_is_gone(view, partition.last(), replica); });
  Command command = begin_seal(partition, left != partition.last().replicas.end() ? *left : NodeId());
  command.mutable_begin_seal()->set_lose_data(true);
  return command;
}

}  // namespace walrus::metadata
