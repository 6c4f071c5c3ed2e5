#include "controller/planner.h"

#include "metadata/state/partitions/changed_partitions.h"
#include "metadata/state/partitions/sealing.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::controller {

namespace {

metadata::Command set_state(const metadata::NodeInfo& node, metadata::NodeState state,
                            metadata::Degradation degradation = {}) {
  metadata::Command command;
  metadata::SetNodeState& change = *command.mutable_set_node_state();
  change.set_node_id(node.id.value());
  change.set_disk_id(metadata::uuid_bytes(node.disk_id));
  change.set_state(static_cast<std::uint32_t>(state));
  change.set_trouble(static_cast<std::uint32_t>(degradation));
  return command;
}

/// The segment is open and its leader cannot lead it, or it is being sealed and its recoverer cannot do that.
bool is_stuck(const metadata::View& view, const metadata::SegmentInfo& segment) {
  switch (segment.state) {
    case metadata::SegmentState::kOpen:
      return !metadata::can_work_on(view, segment, segment.leader);
    case metadata::SegmentState::kSealing:
      return !metadata::can_work_on(view, segment, segment.recoverer);
    case metadata::SegmentState::kSealed:
      break;
  }
  return false;
}

/// The recoverer may not reach the other replicas, and would need many seconds to give up.
bool has_better_recoverer(const metadata::View& view, const metadata::SegmentInfo& segment) {
  if (segment.state != metadata::SegmentState::kSealing) return false;
  const metadata::NodeInfo* const recoverer = view.find_node(segment.recoverer);
  if (recoverer == nullptr || recoverer->degradation != metadata::Degradation::kCutOff) return false;
  const std::optional<NodeId> other = metadata::choose_recoverer(view, segment);
  return other && view.find_node(*other)->serves();
}

}  // namespace

std::vector<metadata::Command> plan_seals(const metadata::View& view, std::size_t max_commands,
                                          const metadata::View* settled) {
  std::vector<metadata::Command> commands;
  if (settled != nullptr && &settled->nodes() != &view.nodes()) settled = nullptr;
  metadata::each_changed_partition(settled, view, [&](const auto*, const metadata::PartitionInfo& partition) {
    if (commands.size() >= max_commands || partition.last().replicas.size() < 2) return;
    // Only when the nodes have changed: a recoverer that a better one has handed over to keeps its turn.
    const bool is_replaced = settled == nullptr && has_better_recoverer(view, partition.last());
    if (!is_replaced && !is_stuck(view, partition.last())) return;
    if (const auto recoverer = metadata::choose_recoverer(view, partition.last())) {
      commands.push_back(metadata::begin_seal(partition, *recoverer));
    }
  });
  return commands;
}

std::vector<metadata::Command> plan_node_states(const metadata::View& view, const Liveness& liveness, NodeId self,
                                                io::TimePoint now) {
  std::vector<metadata::Command> commands;
  for (const auto& [id, node] : view.nodes()) {
    const bool up = node.state == metadata::NodeState::kUp;
    const bool alive = id == self || liveness.alive(id, now);
    const bool knows_degradation = view.has(metadata::Feature::kDegradation);
    const std::optional<metadata::Degradation> judged = liveness.degradation(id, now);
    const bool is_back = node.state == metadata::NodeState::kDown && (judged || id == self);
    metadata::Degradation degradation = knows_degradation ? judged.value_or(node.degradation) : node.degradation;
    if (degradation == metadata::Degradation::kUnstable && !view.has(metadata::Feature::kUnstableNodes)) {
      degradation = {};
    }
    if (up && id != self && liveness.lost(id, now)) {
      commands.push_back(set_state(node, metadata::NodeState::kDown));
    } else if (alive && (up ? degradation != node.degradation : is_back)) {
      commands.push_back(set_state(node, metadata::NodeState::kUp, degradation));
    }
  }
  return commands;
}

}  // namespace walrus::controller
