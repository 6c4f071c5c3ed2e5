#include "admin/nodes.h"

#include <fmt/core.h>

#include <utility>

#include "metadata/state/nodes/placement.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::admin {
namespace {

/// Names the node in a command, with the disk that it has now.
Status name_node(const metadata::View& view, NodeId id, auto& command) {
  const metadata::NodeInfo* node = view.find_node(id);
  if (node == nullptr) return fail(ErrorCode::kNotFound, fmt::format("the cluster has no node {}", id));
  command.set_node_id(id.value());
  command.set_disk_id(metadata::uuid_bytes(node->disk_id));
  return {};
}

}  // namespace

std::map<NodeId, NodeLoad> node_loads(const metadata::View& view) {
  std::map<NodeId, NodeLoad> result;
  for (const auto& [name, partition] : view.partitions()) {
    for (const metadata::SegmentInfo& segment : partition->segments.local()) {
      if (!segment.sealed()) ++result[segment.leader].leads;
      for (const NodeId replica : segment.replicas) {
        ++result[replica].replicas;
        if (!segment.sealed()) continue;
        result[replica].records += segment.end - segment.base;
        result[replica].bytes += segment.bytes;
      }
    }
  }
  return result;
}

io::Flow<Status> set_draining(Call call, NodeId node, bool draining) {
  auto plan = [node, draining](const metadata::View& view) -> Result<metadata::Command> {
    metadata::Command command;
    WALRUS_TRY(name_node(view, node, *command.mutable_set_draining()));
    command.mutable_set_draining()->set_draining(draining);
    return command;
  };
  return change_cluster(std::move(call), access::Action::kAlterCluster, {}, plan);
}

io::Flow<Status> remove_node(Call call, NodeId node, bool lose_data) {
  auto plan = [node, lose_data](const metadata::View& view) -> Result<metadata::Command> {
    metadata::Command command;
    metadata::SetNodeState& removal = *command.mutable_set_node_state();
    WALRUS_TRY(name_node(view, node, removal));
    removal.set_state(static_cast<std::uint32_t>(metadata::NodeState::kRemoved));
    removal.set_lose_data(lose_data);
    // Nothing can be copied from a node that is down: then the state machine decides whether its replicas are needed.
    const std::uint64_t thin = !lose_data && view.is_up(node) ? metadata::thin_without(view, node) : 0;
    if (thin == 0) return command;
    return fail(ErrorCode::kRefused,
                fmt::format("node {} holds {} segments that have fewer copies elsewhere than their topics want: drain "
                            "it and wait until it holds nothing, or stop it first",
                            node, thin));
  };
  return change_cluster(std::move(call), access::Action::kAlterCluster, {}, plan);
}

}  // namespace walrus::admin
