#include "metadata/state/nodes/node_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "base/limits.h"
#include "metadata/state/budget.h"
#include "metadata/state/feature_level.h"
#include "metadata/state/nodes/listeners.h"
#include "metadata/state/nodes/placement.h"
#include "metadata/state/partitions/holder_table.h"
#include "metadata/state/partitions/leader_epochs.h"
#include "metadata/state/partitions/topic_table.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::metadata {
namespace {

std::uint64_t metadata_bytes_in(const auto& message) {
  return message.metadata_bytes() != 0 ? message.metadata_bytes() : limits::kMetadataBytes;
}

void write_node(const NodeInfo& from, Snapshot::Node& to) {
  to.set_node_id(from.id.value());
  to.set_disk_id(uuid_bytes(from.disk_id));
  to.set_raft_id(from.raft_id.value());
  to.set_peer_address(from.peer_address);
  to.set_client_address(from.client_address);
  to.set_state(static_cast<std::uint32_t>(from.state));
  to.set_incarnation(from.incarnation);
  to.set_draining(from.draining);
  for (const Uuid& disk : from.former_disks) to.add_former_disks(uuid_bytes(disk));
  to.set_level(from.level);
  to.set_kafka_address(from.kafka_address);
  write_listeners(from.listeners, *to.mutable_listeners());
  to.set_rack(from.rack);
  if (from.metadata_bytes != limits::kMetadataBytes) to.set_metadata_bytes(from.metadata_bytes);
  to.set_trouble(static_cast<std::uint32_t>(from.degradation));
}

/// A later Raft id of a disk is its first id plus a version of the metadata. So a disk never returns to an earlier id.
bool is_later_raft_id(const Draft& draft, const NodeInfo& node, RaftId id) {
  return draft.has(Feature::kRejoin) && id.value() - node.raft_id.value() <= draft.version();
}

Status check_identity(const Draft& draft, const UpsertNode& command) {
  const Uuid disk = uuid_from_bytes(command.disk_id());
  if (command.node_id() == 0 || command.raft_id() == 0 || disk.is_nil()) {
    return fail(ErrorCode::kInvalidArgument, "node id, Raft id or disk id is missing");
  }
  for (const auto& [id, node] : draft.nodes()) {
    if (std::ranges::find(node.former_disks, disk) != node.former_disks.end()) {
      return fail(ErrorCode::kIdentityRefused,
                  fmt::format("node {} has another disk now, and never takes this one back", id));
    }
    const bool same_disk = node.disk_id == disk;
    const bool same_raft = node.raft_id == RaftId(command.raft_id());
    if (id != NodeId(command.node_id())) {
      if (same_disk || same_raft) {
        return fail(ErrorCode::kIdentityRefused, fmt::format("this disk belongs to node {}", id));
      }
    } else if (same_disk != same_raft && !(same_disk && is_later_raft_id(draft, node, RaftId(command.raft_id())))) {
      return fail(ErrorCode::kIdentityRefused, fmt::format("node {}: disk id and Raft id do not belong together", id));
    } else if (node.state == NodeState::kRemoved && same_disk) {
      return fail(ErrorCode::kIdentityRefused, fmt::format("node {} was removed with this disk", id));
    } else if (node.state == NodeState::kUp && !same_disk) {
      return fail(ErrorCode::kConflict, fmt::format("node {} is up with another disk", id));
    }
  }
  return {};
}

/// kRefused when, without the node, data could not be read, the end of a segment not be found, or Raft lack a quorum.
Status check_dispensable(const Draft& draft, NodeId node) {
  std::size_t voters = 0;
  std::size_t up = 0;
  for (const auto& [id, info] : draft.nodes()) {
    if (id == node || !info.voter || info.state == NodeState::kRemoved) continue;
    ++voters;
    up += info.state == NodeState::kUp ? 1 : 0;
  }
  if (voters > 0 && up < voters / 2 + 1) {
    return fail(
        ErrorCode::kRefused,
        fmt::format("without node {} {} of {} voters would be up, which is no majority: bring others back first", node,
                    up, voters));
  }
  std::uint64_t needed = 0;
  std::string first;
  for (const View::Stripe& stripe : draft.stripes()) {
    for (const auto& [name, partition] : stripe.partitions) {
      for (const SegmentInfo& segment : partition->segments.local()) {
        if (!needs(draft, segment, node)) continue;
        // The smallest name, so that the result does not depend on hash order.
        if (needed++ == 0 || partition->name < first) first = partition->name;
      }
    }
  }
  if (needed == 0) return {};
  return fail(
      ErrorCode::kRefused,
      fmt::format("node {} is still needed for {} segments, one of them of topic {}: {}drain it first, and wait "
                  "until it holds nothing{}",
                  node, needed, first, draft.is_up(node) ? "" : "start it, ",
                  draft.is_up(node) ? "" : ". If its disk is lost, add --lose-data"));
}

/// An empty directory may be a volume that is not mounted. So only an operator can give up the last replica of a
/// segment.
Status check_replaceable(const Draft& draft, const NodeInfo& node) {
  if (!draft.has(Feature::kDiskUse) || node.state == NodeState::kRemoved) return {};
  const auto depends_on_it = [&](const SegmentInfo& segment) { return is_lost_without(draft, segment, node.id); };
  for (const auto& [name, partition] : draft.partitions()) {
    if (std::ranges::none_of(partition->segments.local(), depends_on_it)) continue;
    return fail(
        ErrorCode::kRefused,
        fmt::format("node {0} has a new data directory, but its former one may have records that no running node has. "
                    "Mount that volume, and start the node again. If it is lost, start all other nodes. If this one "
                    "still does not join, run `walrus-cli node remove {0} --lose-data`",
                    node.id));
  }
  return {};
}

void update_membership_flags(const Draft& draft, NodeInfo& node) {
  const raft::Member* member = find_member(draft.members, node.raft_id);
  node.member = member != nullptr;
  node.voter = member != nullptr && member->role == raft::MemberRole::kVoter;
}

}  // namespace

Status upsert_node(Draft& draft, Version index, const UpsertNode& command) {
  WALRUS_TRY(check_identity(draft, command));
  const std::uint32_t level = std::max(1U, command.level());
  if (level < draft.level()) return fail(ErrorCode::kIdentityRefused, newer_program_needed(draft.level(), level));
  const NodeId id(command.node_id());
  const Uuid disk = uuid_from_bytes(command.disk_id());
  const NodeInfo* known = draft.find_node(id);
  NodeInfo node;
  if (known != nullptr && known->disk_id == disk) {
    node = *known;
    if (draft.has(Feature::kDiskUse) && node.peer_address != command.peer_address()) {
      node.kafka_address.clear();  // until SetListener: if the node is a copy, these are its original's
      node.listeners.clear();
    }
  } else {
    node.incarnation = index;
    if (known != nullptr) {
      WALRUS_TRY(check_replaceable(draft, *known));
      node.former_disks = known->former_disks;
      node.former_disks.push_back(known->disk_id);
      draft.disk_uses_for_writing().erase(id);
      remove_from_holders(draft, id);
      forget_deletions_of(draft, id);
    }
  }
  node.id = id;
  node.disk_id = disk;
  node.raft_id = RaftId(command.raft_id());
  node.peer_address = command.peer_address();
  node.client_address = command.client_address();
  node.level = level;
  update_membership_flags(draft, node);
  draft.nodes_for_writing()[id] = std::move(node);
  return {};
}

Status set_node_state(Draft& draft, const SetNodeState& command) {
  const NodeInfo* node = draft.find_node(NodeId(command.node_id()));
  if (node == nullptr) return fail(ErrorCode::kNotFound, "no such node");
  if (node->disk_id != uuid_from_bytes(command.disk_id())) return fail(ErrorCode::kConflict, "another disk by now");
  const auto state = static_cast<NodeState>(command.state());
  if (state != NodeState::kUp && state != NodeState::kDown && state != NodeState::kRemoved) {
    return fail(ErrorCode::kInvalidArgument, "node state");
  }
  const Degradation degradation =
      state == NodeState::kUp ? static_cast<Degradation>(command.trouble()) : Degradation::kNone;
  if (degradation > last_degradation(draft.level())) return fail(ErrorCode::kInvalidArgument, "trouble of a node");
  if (node->state == state && node->degradation == degradation) return {};
  if (node->state == NodeState::kRemoved) return fail(ErrorCode::kRefused, "the node was removed");
  if (state == NodeState::kRemoved) {
    const bool another = std::ranges::any_of(draft.nodes(), [&](const auto& entry) {
      return entry.first != node->id && entry.second.state == NodeState::kUp;
    });
    if (!another) {
      return fail(ErrorCode::kRefused,
                  fmt::format("cannot remove node {}: no other node is up; start one first", node->id));
    }
    if (!command.lose_data()) WALRUS_TRY(check_dispensable(draft, node->id));
    remove_from_holders(draft, node->id);
    forget_deletions_of(draft, node->id);
  }
  NodeInfo& changed = draft.nodes_for_writing().at(NodeId(command.node_id()));
  changed.state = state;
  changed.degradation = degradation;
  return {};
}

Status set_draining(Draft& draft, const SetDraining& command) {
  const NodeInfo* node = draft.find_node(NodeId(command.node_id()));
  if (node == nullptr) return fail(ErrorCode::kNotFound, "no such node");
  if (node->disk_id != uuid_from_bytes(command.disk_id())) return fail(ErrorCode::kConflict, "another disk by now");
  if (node->state == NodeState::kRemoved) return fail(ErrorCode::kRefused, "the node was removed");
  if (node->draining == command.draining()) return {};
  std::size_t others = 0;
  bool another_stays = false;
  for (const auto& [id, other] : draft.nodes()) {
    if (id == node->id || other.state == NodeState::kRemoved) continue;
    ++others;
    another_stays |= other.stays();
  }
  if (command.draining() && !another_stays) {
    return fail(ErrorCode::kRefused,
                fmt::format("cannot drain node {}: 0 of {} other nodes are up and not draining; start one first",
                            node->id, others));
  }
  draft.nodes_for_writing().at(NodeId(command.node_id())).draining = command.draining();
  return {};
}

Status set_disk_use(Draft& draft, const SetDiskUse& command) {
  const NodeInfo* node = draft.find_node(NodeId(command.node_id()));
  if (node == nullptr) return fail(ErrorCode::kNotFound, "no such node");
  if (node->disk_id != uuid_from_bytes(command.disk_id())) return fail(ErrorCode::kConflict, "another disk by now");
  if (command.size_bytes() == 0) return fail(ErrorCode::kInvalidArgument, "a disk without a size");
  draft.disk_uses_for_writing()[node->id] = {command.size_bytes(), command.used_bytes()};
  return {};
}

Status set_listener(Draft& draft, const SetListener& command) {
  const NodeInfo* node = draft.find_node(NodeId(command.node_id()));
  if (node == nullptr) return fail(ErrorCode::kNotFound, "no such node");
  if (node->disk_id != uuid_from_bytes(command.disk_id())) return fail(ErrorCode::kConflict, "another disk by now");
  NamedListeners listeners = read_listeners(command.listeners());
  const std::uint64_t metadata_bytes = metadata_bytes_in(command);
  if (node->kafka_address == command.kafka_address() && node->listeners == listeners && node->rack == command.rack() &&
      node->metadata_bytes == metadata_bytes) {
    return {};
  }
  NodeInfo& changed = draft.nodes_for_writing().at(NodeId(command.node_id()));
  changed.kafka_address = command.kafka_address();
  changed.listeners = std::move(listeners);
  changed.rack = command.rack();
  changed.metadata_bytes = metadata_bytes;
  return {};
}

Status raise_level(Draft& draft, const RaiseLevel& command) {
  if (command.level() <= draft.level()) return {};
  if (command.level() > draft.common_level()) return fail(ErrorCode::kRefused, "a node does not know this level");
  if (command.level() > draft.known_level) {
    return fail(ErrorCode::kUnsupported, newer_program_needed(command.level(), draft.known_level));
  }
  if (!draft.has(Feature::kTruncations) && level_has(command.level(), Feature::kTruncations)) {
    begin_recording_truncations(draft);
  }
  if (!draft.has(Feature::kBudget) && level_has(command.level(), Feature::kBudget)) {
    draft.set_budget_since(draft.version());
  }
  if (!draft.has(Feature::kProducerSnapshots) && level_has(command.level(), Feature::kProducerSnapshots)) {
    draft.set_producer_snapshots_since(draft.version());
  }
  draft.set_level(command.level());
  return {};
}

void set_members(Draft& draft, const raft::Members& members) {
  draft.members = members;
  const std::map<NodeId, NodeInfo> before = draft.nodes();
  for (const auto& [id, node] : before) {
    NodeInfo changed = node;
    update_membership_flags(draft, changed);
    if (changed.member != node.member || changed.voter != node.voter) {
      draft.nodes_for_writing().at(id) = std::move(changed);
    }
  }
}

void write_nodes(const Draft& draft, Snapshot& to) {
  for (const auto& [id, node] : draft.nodes()) {
    Snapshot::Node& written = *to.add_nodes();
    write_node(node, written);
    if (const auto use = draft.disk_uses().find(id); use != draft.disk_uses().end()) {
      written.set_disk_size_bytes(use->second.size_bytes);
      written.set_disk_used_bytes(use->second.used_bytes);
    }
  }
}

Status restore_nodes(Draft& draft, const Snapshot& from) {
  for (const Snapshot::Node& read : from.nodes()) {
    const auto state = static_cast<NodeState>(read.state());
    if (state != NodeState::kUp && state != NodeState::kDown && state != NodeState::kRemoved) {
      return fail(ErrorCode::kCorrupt,
                  fmt::format("snapshot: node {} has the unknown state {}", read.node_id(), read.state()));
    }
    NodeInfo node{.id = NodeId(read.node_id()),
                  .disk_id = uuid_from_bytes(read.disk_id()),
                  .raft_id = RaftId(read.raft_id()),
                  .peer_address = read.peer_address(),
                  .client_address = read.client_address(),
                  .kafka_address = read.kafka_address(),
                  .listeners = read_listeners(read.listeners()),
                  .rack = read.rack(),
                  .metadata_bytes = metadata_bytes_in(read),
                  .state = state,
                  .degradation = static_cast<Degradation>(read.trouble()),
                  .draining = read.draining(),
                  .incarnation = read.incarnation(),
                  .level = std::max(1U, read.level())};
    for (const std::string& disk : read.former_disks()) node.former_disks.push_back(uuid_from_bytes(disk));
    if (read.disk_size_bytes() > 0) {
      draft.disk_uses_for_writing()[node.id] = {read.disk_size_bytes(), read.disk_used_bytes()};
    }
    if (!draft.nodes_for_writing().emplace(node.id, node).second) {
      return fail(ErrorCode::kCorrupt, fmt::format("snapshot: node {} is there twice", node.id));
    }
  }
  return {};
}

}  // namespace walrus::metadata
