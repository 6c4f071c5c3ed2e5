#include "kafka/replica_assignments.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"

namespace walrus::kafka {
namespace {

std::unexpected<Error> wrong_assignment(const std::string& reason) {
  return fail(ErrorCode::kInvalidArgument, "the assignment " + reason);
}

Status check_node_list(std::span<const std::int32_t> nodes) {
  if (nodes.empty() || nodes.size() > limits::kMaxReplicas) {
    return wrong_assignment(fmt::format("must give a partition 1 to {} replicas", limits::kMaxReplicas));
  }
  for (const std::int32_t node : nodes) {
    if (node < 0) return wrong_assignment(fmt::format("has the negative node id {}", node));
    if (std::ranges::count(nodes, node) == 1) continue;
    return wrong_assignment(fmt::format("names node {} twice for one partition", node));
  }
  return {};
}

template <class Assignment>
Result<std::size_t> common_replica_count(std::span<const Assignment> assignments) {
  WALRUS_TRY(check_node_list(assignments.front().nodes));
  const std::size_t replicas = assignments.front().nodes.size();
  for (const Assignment& assignment : assignments.subspan(1)) {
    if (assignment.nodes.size() != replicas) return wrong_assignment("must give all partitions as many replicas");
    WALRUS_TRY(check_node_list(assignment.nodes));
  }
  return replicas;
}

}  // namespace

Result<std::size_t> assigned_replicas(std::span<const CreateTopicsRequest::Assignment> assignments) {
  std::vector<bool> assigned(assignments.size());
  for (const CreateTopicsRequest::Assignment& assignment : assignments) {
    const auto index = static_cast<std::size_t>(assignment.partition);
    if (index >= assigned.size() || assigned[index]) {
      return wrong_assignment(fmt::format("must name each partition from 0 to {} once", assigned.size() - 1));
    }
    assigned[index] = true;
  }
  return common_replica_count(assignments);
}

Result<std::size_t> assigned_replicas(std::span<const CreatePartitionsRequest::Assignment> assignments,
                                      std::size_t added) {
  if (assignments.size() == added) return common_replica_count(assignments);
  return wrong_assignment(fmt::format("has {} partitions, but {} are added", assignments.size(), added));
}

Status check_assigned_nodes(const metadata::View& view, std::span<const std::int32_t> nodes) {
  WALRUS_TRY(check_node_list(nodes));
  for (const std::int32_t id : nodes) {
    const metadata::NodeInfo* const node = view.find_node(NodeId(static_cast<std::uint64_t>(id)));
    if (node != nullptr && node->state != metadata::NodeState::kRemoved) continue;
    return wrong_assignment(fmt::format("names node {}, which is not in the cluster", id));
  }
  return {};
}

}  // namespace walrus::kafka
