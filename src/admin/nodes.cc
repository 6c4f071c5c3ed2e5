#include "admin/nodes.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "admin/cluster_secret.h"
#include "metadata/state/feature_level.h"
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

/// How many nodes are neither removed nor draining, and how many of those are up.
struct NodeCounts {
  std::size_t lasting = 0;
  std::size_t staying = 0;
};

void add_segment(const metadata::View& view, const metadata::SegmentInfo& segment, std::size_t wanted, NodeCounts nodes,
                 std::map<NodeId, NodeLoad>& loads) {
  const auto lasts = [&view](NodeId id) {
    const metadata::NodeInfo* const node = view.find_node(id);
    return node != nullptr && node->state != metadata::NodeState::kRemoved && !node->draining;
  };
  const auto stays = [&view](NodeId id) { return view.stays(id); };
  // Each of these nodes has the segment, and without the replica they are too few.
  const auto has_no_target = [&](NodeId replica, std::size_t count, const auto& is_counted) {
    return count <= wanted && std::cmp_equal(std::ranges::count_if(segment.replicas, is_counted), count) &&
           (count < wanted || is_counted(replica));
  };
  if (!segment.sealed()) ++loads[segment.leader].leads;
  for (const NodeId replica : segment.replicas) {
    NodeLoad& load = loads[replica];
    ++load.replicas;
    const bool is_last = metadata::is_lost_without(view, segment, replica);
    if (is_last) ++load.last_replicas;
    if (metadata::needs(view, segment, replica)) ++load.needed;
    if (has_no_target(replica, nodes.lasting, lasts)) {
      ++load.stranded;
    } else if (has_no_target(replica, nodes.staying, stays) || (is_last && !view.is_up(replica))) {
      ++load.waiting;
    }
    if (!segment.sealed()) continue;
    load.records += segment.end - segment.base;
    load.bytes += segment.bytes;
  }
}

void add_move_effects(const NodeLoad& load, std::vector<std::string>& effects) {
  if (load.movable() == 0) return;
  const auto& moves = load.moves;
  const std::string space =
      !moves              ? "It is not known yet whether those have the space."
      : moves->bytes == 0 ? "That takes no space on the nodes that are up."
      : moves->fitting == moves->bytes
          ? "They have the space."
          : fmt::format("They may have space for only {} % of that. Copying stops where writers need the space.",
                        100 * moves->fitting / moves->bytes);
  effects.push_back(fmt::format("Replicas that move to other nodes: {}. {}", load.movable(), space));
}

/// Returns whether a node is down.
bool add_down_nodes(const metadata::View& view, std::vector<std::string>& effects) {
  const std::size_t before = effects.size();
  for (const auto& [id, node] : view.nodes()) {
    if (node.state == metadata::NodeState::kDown) effects.push_back(fmt::format("Node {} is down.", id));
  }
  return effects.size() > before;
}

/// Whether a majority of the voters is up when the node stops.
bool may_stop(const metadata::View& view, NodeId stopped) {
  std::ptrdiff_t lead = 0;
  for (const auto& [id, node] : view.nodes()) {
    if (node.voter && node.state != metadata::NodeState::kRemoved) lead += id != stopped && view.is_up(id) ? 1 : -1;
  }
  return lead > 0;
}

bool keeps_majority(const metadata::View& view, NodeId removed) {
  std::ptrdiff_t lead = 0;  // of the voters that are up
  bool has_voters = false;
  for (const auto& [id, node] : view.nodes()) {
    if (id == removed || !node.voter || node.state == metadata::NodeState::kRemoved) continue;
    has_voters = true;
    lead += view.is_up(id) ? 1 : -1;
  }
  return !has_voters || lead > 0;
}

void add_rack_effect(const metadata::View& view, NodeId node, std::vector<std::string>& effects) {
  const std::string& rack = view.find_node(node)->rack;
  const auto shares_rack = [&](const metadata::NodeInfo& other) {
    return other.id != node && other.state != metadata::NodeState::kRemoved && !other.draining && other.rack == rack;
  };
  if (rack.empty() || std::ranges::any_of(std::views::values(view.nodes()), shares_rack)) return;
  effects.push_back(
      fmt::format("It is the last node of rack {}. It takes three racks to survive the loss of one.", rack));
}

}  // namespace

std::map<NodeId, NodeLoad> node_loads(const metadata::View& view) {
  std::map<NodeId, NodeLoad> loads;
  metadata::MoveEstimate estimate(view);
  const auto staying = std::ranges::count_if(std::views::values(view.nodes()), &metadata::NodeInfo::stays);
  const NodeCounts nodes{metadata::count_lasting_nodes(view), static_cast<std::size_t>(staying)};
  for (const auto& [name, partition] : view.partitions()) {
    estimate.add(*partition);
    for (const metadata::SegmentInfo& segment : partition->segments.local()) {
      add_segment(view, segment, partition->topic->replicas_wanted, nodes, loads);
    }
  }
  for (auto& [id, load] : loads) load.moves = estimate.without(id);
  return loads;
}

std::vector<std::string> drain_effects(const metadata::View& view, NodeId node, const NodeLoad& load) {
  std::vector<std::string> effects;
  const bool some_are_down = add_down_nodes(view, effects);
  if (some_are_down && view.is_up(node) && !may_stop(view, node)) {
    effects.push_back(fmt::format("Keep node {} running: without it, no majority of the voters is up.", node));
  }
  if (!some_are_down || load.leads == 0) {
    effects.push_back(fmt::format("Partitions that get another leader: {}.", load.leads));
  } else if (view.is_up(node)) {
    effects.push_back(
        fmt::format("Partitions that it leads: {}. It may keep some of them until all nodes are up.", load.leads));
  } else {
    effects.push_back(fmt::format("Partitions that have not failed over, and wait for it: {}.", load.leads));
  }
  add_rack_effect(view, node, effects);
  add_move_effects(load, effects);
  if (load.waiting > 0) {
    effects.push_back(fmt::format(
        "Replicas that move only when a node that is down returns: {}. New segments can add to them.", load.waiting));
  }
  if (load.stranded > 0) {
    effects.push_back(fmt::format("Replicas that {}, since no other node can take them: {}.{}",
                                  view.has(metadata::Feature::kDiskUse) ? "stay on the node" : "are dropped",
                                  load.stranded, some_are_down ? "" : " A restart needs no drain."));
  }
  return effects;
}

std::vector<std::string> removal_effects(const metadata::View& view, NodeId node, const NodeLoad& load) {
  const auto nodes = std::views::values(view.nodes());
  const auto left = std::ranges::count_if(nodes, [node](const metadata::NodeInfo& other) {
    return other.id != node && other.state != metadata::NodeState::kRemoved;
  });
  const auto left_up = std::ranges::count_if(std::views::keys(view.nodes()),
                                             [&](NodeId other) { return other != node && view.is_up(other); });
  const char* const risk = left < 3      ? " Then the cluster survives no failure."
                           : left_up < 3 ? " Until more of them are up, the cluster survives no failure."
                                         : "";
  std::vector<std::string> effects{fmt::format("Nodes that are left: {}.{}", left, risk)};
  if (!keeps_majority(view, node)) {
    effects.emplace_back(
        "No majority of the remaining voters is up. So the removal is refused, and with --lose-data the cluster stops "
        "until they are back.");
  } else if (load.needed > 0) {
    effects.push_back(fmt::format(
        "Segments that still need the node: {}. So the removal is refused, except with --lose-data.", load.needed));
  }
  const bool some_are_down = add_down_nodes(view, effects);
  add_rack_effect(view, node, effects);
  if (load.last_replicas > 0) {
    effects.push_back(
        fmt::format("Segments with records that may be on no other running node: {}. Their partitions can lose "
                    "records, and stop until `walrus-cli topic recover`. To prevent that, {}let a drain empty node {}.",
                    load.last_replicas, some_are_down ? "start the nodes that are down, and " : "", node));
  }
  add_move_effects(load, effects);
  if (view.is_up(node) && load.movable() > 0) {
    effects.emplace_back("While the node runs, it can be removed only after a drain has moved those.");
  }
  if (load.waiting > 0) {
    effects.push_back(
        fmt::format("Segments that cannot get their replicas back while nodes are down: {}.", load.waiting));
  }
  if (load.stranded > 0) {
    effects.push_back(
        fmt::format("Segments that are left with fewer replicas than their topics want: {}.", load.stranded));
  }
  return effects;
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
                            "it and wait until it holds nothing that can move",
                            node, thin));
  };
  return change_cluster(std::move(call), access::Action::kAlterCluster, {}, plan);
}

io::Flow<Result<std::string>> join_token(Call call) {
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await current_view(call, access::Action::kAlterCluster));
  Result<std::string> token = cluster_secret_of(*view);
  if (token->empty()) {
    token = fail(ErrorCode::kUnavailable, "the cluster gets its secret when its metadata level has reached 16");
  }
  co_return call.audited(std::move(token));
}

}  // namespace walrus::admin
