#include "metadata/service/new_cluster.h"

#include <fmt/core.h>

#include "metadata/service/stored_view.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/mirrors/mirrors.h"
#include "metadata/state/partitions/leader_epochs.h"
#include "metadata/state/partitions/sealing.h"
#include "metadata/state/uuid_bytes.h"
#include "raft/snapshot.h"
#include "raft/vote.h"
#include "raft/witness.h"

namespace walrus::metadata {
namespace {

/// The terms of the lost nodes must not win if one of them comes back.
constexpr std::uint64_t kSkippedTerms = 1'000'000;

Command state_change(const NodeInfo& node, NodeState state) {
  Command command;
  SetNodeState& change = *command.mutable_set_node_state();
  change.set_node_id(node.id.value());
  change.set_disk_id(uuid_bytes(node.disk_id));
  change.set_state(static_cast<std::uint32_t>(state));
  change.set_lose_data(true);
  return command;
}

/// The other nodes may have opened segments that this one has not heard of, and consumers may have read them.
Status end_known_epochs(ClusterState& state) {
  Snapshot snapshot;
  snapshot.ParseFromString(state.snapshot());
  for (Snapshot::Topic& partition : *snapshot.mutable_topics()) end_all_epochs(partition, kNoEpochEnd, 0);
  pause_restored_mirrors(snapshot);
  return state.restore(snapshot.SerializeAsString());
}

Status keep_only(ClusterState& state, const NodeInfo& self) {
  const auto apply = [&state](const Command& command) { return state.apply(state.version() + 1, command); };
  WALRUS_TRY(apply(state_change(self, NodeState::kUp)));
  Command stay;
  stay.mutable_set_draining()->set_node_id(self.id.value());
  stay.mutable_set_draining()->set_disk_id(uuid_bytes(self.disk_id));
  WALRUS_TRY(apply(stay));
  const ViewPtr all = state.view();
  if (all->backup().state.timeline() != 0 && !all->backup().state.drill()) {
    Command leave;  // the others may still write to the timeline
    leave.mutable_change_backup()->mutable_begin_timeline()->set_previous(all->backup().state.timeline());
    WALRUS_TRY(apply(leave));
  }
  for (const auto& [id, node] : all->nodes()) {
    if (id != self.id) WALRUS_TRY(apply(state_change(node, NodeState::kRemoved)));
  }
  const ViewPtr alone = state.view();
  for (const auto& bucket : alone->buckets()) {
    for (const auto& [name, partition] : bucket.partitions) {
      WALRUS_TRY(apply(end_can_be_found(*alone, partition->last()) ? begin_seal(*partition, self.id)
                                                                   : begin_seal_losing_data(*alone, *partition)));
    }
  }
  return {};
}

}  // namespace

Result<ViewPtr> force_new_cluster(io::Disk& disk, const std::string& directory, const std::string& witness,
                                  NodeId self) {
  ClusterState state;
  WALRUS_TRY(read_stored_state(disk, directory, state));
  ViewPtr before = state.view();
  const NodeInfo* node = before->find_node(self);
  WALRUS_ASSIGN(const auto vote, raft::load_vote(disk, directory));
  WALRUS_ASSIGN(const auto new_id, raft::load_member_id(disk, directory));
  if (node == nullptr || node->state == NodeState::kRemoved || !vote || (new_id && *new_id != node->raft_id)) {
    return fail(ErrorCode::kRefused, fmt::format("{}: node {} is no member of a cluster", directory, self));
  }
  const raft::Members members{{.raft_id = node->raft_id, .node_id = self, .address = node->peer_address}};
  WALRUS_TRY(end_known_epochs(state));
  state.advance(state.version() + kSkippedIndexes);
  state.set_members(members);
  WALRUS_TRY(keep_only(state, *node));

  const std::uint64_t term = vote->term + kSkippedTerms;
  WALRUS_TRY(raft::save_vote(disk, directory, {.term = term, .voted_for = node->raft_id}));
  WALRUS_TRY(raft::save_snapshot(disk, directory,
                                 {.index = state.version(),
                                  .term = term,
                                  .members_index = state.version(),
                                  .members = members,
                                  .data = state.snapshot()}));
  // The log may have lost its end, which a start would refuse.
  const Status removed = disk.remove(witness);
  if (!removed && removed.error().code != ErrorCode::kNotFound) return fail(removed.error());
  if (removed) WALRUS_TRY(disk.sync_directory(witness.substr(0, witness.rfind('/'))));
  WALRUS_TRY(raft::remove_log_files(disk, directory));
  return before;
}

Status found_cluster(io::Disk& disk, const std::string& directory, const Snapshot& state) {
  const Snapshot::Node& node = state.nodes(0);
  const raft::Members members{
      {.raft_id = RaftId(node.raft_id()), .node_id = NodeId(node.node_id()), .address = node.peer_address()}};
  WALRUS_TRY(disk.make_durable_directories(directory));
  WALRUS_TRY(raft::save_vote(disk, directory, {.term = 1, .voted_for = RaftId(node.raft_id())}));
  return raft::save_snapshot(disk, directory,
                             {.index = state.version(),
                              .term = 1,
                              .members_index = state.version(),
                              .members = members,
                              .data = state.SerializeAsString()});
}

}  // namespace walrus::metadata
