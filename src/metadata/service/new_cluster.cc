#include "metadata/service/new_cluster.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <ranges>
#include <string_view>

#include "metadata/service/stored_view.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/mirrors/mirrors.h"
#include "metadata/state/partitions/cleaning.h"
#include "metadata/state/partitions/leader_epochs.h"
#include "metadata/state/partitions/sealing.h"
#include "metadata/state/transactions/transactions.h"
#include "metadata/state/uuid_bytes.h"
#include "raft/file_check.h"
#include "raft/second_snapshot.h"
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

std::unexpected<Error> beyond_repair(const std::string& cause) {
  return fail(ErrorCode::kCorrupt, cause +
                                       ". The node cannot go on with this metadata, and nothing was changed. Restore "
                                       "its directory or its bucket, or move its records to a new node with "
                                       "walrus-cli export and import");
}

/// After a gap, commits and aborts would be taken for those of other transactions, and cleaned segments for leftovers.
Result<std::vector<TopicPtr>> topics_that_need_every_entry(const View& view, const NewClusterOptions& options) {
  WALRUS_ASSIGN(const std::set<PartitionId> by_files, options.find_transactions_and_compaction());
  std::map<std::string_view, TopicPtr> topics;
  for (const auto& [name, partition] : view.partitions()) {
    const bool by_view =
        view.transactions().partitions.find(partition->id) || partition->cleaning->next_id != kFirstCleanedId;
    if (by_view || by_files.contains(partition->id)) topics[partition->topic->name] = partition->topic;
  }
  std::vector<TopicPtr> sorted;
  std::ranges::copy(std::views::values(topics), std::back_inserter(sorted));
  return sorted;
}

/// Removes the topics without a record of their deletion, so that the node keeps their files (docs/internals/adr/0053).
Status leave_out(ClusterState& state, const std::vector<TopicPtr>& topics) {
  const ViewPtr before = state.view();
  for (const TopicPtr& topic : topics) {
    Command command;
    command.mutable_delete_topic()->set_topic_id(topic->id.value());
    WALRUS_TRY(state.apply(state.version() + 1, command));
  }
  Snapshot snapshot;
  snapshot.ParseFromString(state.snapshot());
  auto& deleted = *snapshot.mutable_deleted_topics();
  const auto is_left_out = [&](const auto& one) { return before->find_partition(PartitionId(one.id())) != nullptr; };
  deleted.erase(std::ranges::remove_if(deleted, is_left_out).begin(), deleted.end());
  return state.restore(snapshot.SerializeAsString());
}

bool is_only_node(const View& view, NodeId self) {
  return std::ranges::all_of(
      view.nodes(), [&](const auto& node) { return node.first == self || node.second.state == NodeState::kRemoved; });
}

/// Adopts the segments that have files but are not in the metadata. Other segments that consumers have read may be
/// missing, so all leader epochs end.
Status continue_partitions(ClusterState& state, const NewClusterOptions& options) {
  const ViewPtr view = state.view();
  std::map<PartitionId, SegmentContents> files;
  if (is_only_node(*view, options.self)) {
    WALRUS_ASSIGN(files, options.find_later_segments(*view));
  }
  state.advance(state.version() + kSkippedIndexes);
  Snapshot snapshot;
  snapshot.ParseFromString(state.snapshot());
  for (Snapshot::Topic& partition : *snapshot.mutable_topics()) {
    const auto later = files.find(PartitionId(partition.id()));
    if (later != files.end()) adopt_segments(partition, later->second, options.self, state.version());
    end_all_epochs(partition, kNoEpochEnd, 0);
  }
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
  for (const auto& [name, partition] : alone->partitions()) {
    WALRUS_TRY(apply(end_can_be_found(*alone, partition->last()) ? begin_seal(*partition, self.id)
                                                                 : begin_seal_losing_data(*alone, *partition)));
  }
  return {};
}

}  // namespace

Result<NewCluster> force_new_cluster(io::Disk& disk, const NewClusterOptions& options) {
  const std::string& directory = options.directory;
  const std::string& witness = options.witness;
  const NodeId self = options.self;
  NewCluster made;
  for (const Error& error : check_stored_files(disk, directory, witness)) made.damage.push_back(error.detail);
  ClusterState state;
  const auto gaps = salvage_stored_state(disk, directory, witness, state);
  if (!gaps) return gaps.error().code == ErrorCode::kCorrupt ? beyond_repair(gaps.error().detail) : fail(gaps.error());
  made.damage.insert(made.damage.end(), gaps->begin(), gaps->end());
  made.stored = state.view();
  const NodeInfo* node = made.stored->find_node(self);
  WALRUS_ASSIGN(const auto vote, raft::load_vote(disk, directory));
  WALRUS_ASSIGN(const auto new_id, raft::load_member_id(disk, directory));
  if (node == nullptr && !made.damage.empty()) return beyond_repair(made.damage.front());
  if (node == nullptr || node->state == NodeState::kRemoved || !vote || (new_id && *new_id != node->raft_id)) {
    return fail(ErrorCode::kRefused, fmt::format("{}: node {} is no member of a cluster", directory, self));
  }
  const raft::Members members{{.raft_id = node->raft_id, .node_id = self, .address = node->peer_address}};
  made.lacks_entries = !gaps->empty() || (!made.damage.empty() && !raft::has_log_end(disk, directory, witness));
  // The survivor of a cluster always lacks the end of the log, and has no better way out.
  if (!gaps->empty() || (made.lacks_entries && is_only_node(*made.stored, self))) {
    WALRUS_ASSIGN(made.left_out, topics_that_need_every_entry(*made.stored, options));
    WALRUS_TRY(leave_out(state, made.left_out));
  }
  WALRUS_TRY(continue_partitions(state, options));
  made.continued = state.view();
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
  WALRUS_TRY(raft::remove_second_snapshot(disk, directory));
  std::string kept_as;
  if (!made.damage.empty()) {
    WALRUS_TRY(disk.make_durable_directories(options.quarantine));
    kept_as = fmt::format("{}/raft_{:016x}-", options.quarantine, state.version());
  }
  WALRUS_TRY(raft::remove_log_files(disk, directory, kept_as));
  return made;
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
