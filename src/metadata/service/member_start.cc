#include "metadata/service/member_start.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/limits.h"
#include "base/log.h"
#include "metadata/service/logged_commands.h"
#include "metadata/service/new_cluster.h"
#include "metadata/service/stored_view.h"
#include "metadata/state/budget.h"

namespace walrus::metadata {
namespace {

using Found = raft::Consensus::Found;

/// An older program stops at once, instead of waiting until a leader tells it that the new level is committed. If the
/// raise was never committed, a newer program can start all the same.
Status check_levels_in_raft_log(const raft::Consensus& member, const MetadataServiceOptions& options) {
  for (const Command& command : logged_commands(member, Command::kRaiseLevel)) {
    const std::uint32_t level = command.raise_level().level();
    if (level <= options.known_level) continue;
    return fail(ErrorCode::kUnsupported, options.directory + ": " + newer_program_needed(level, options.known_level));
  }
  return {};
}

}  // namespace

raft::ConsensusOptions member_options(const MetadataServiceOptions& options) {
  return {.id = raft_id_of(options.disk_id),
          .node_id = options.node_id,
          .directory = options.directory,
          .timing = {.election_timeout = options.election_timeout, .heartbeat = options.heartbeat},
          .snapshot_threshold = options.snapshot_threshold,
          .snapshot_trailing = options.snapshot_trailing,
          .snapshot_trailing_bytes = std::min(limits::kSnapshotTrailingBytes, options.metadata_bytes / 4),
          .recovery = {.witness = options.witness,
                       .quarantine = options.quarantine,
                       .may_rejoin = options.cluster_id.has_value() && !options.witness.empty(),
                       .expects_peers = !options.join.empty()},
          .restart_wait = options.restart_wait};
}

Error with_way_out(Error error) {
  if (error.code != ErrorCode::kCorrupt) return error;
  error.detail +=
      ". If other nodes have the metadata, remove this node and start it with an empty directory. Otherwise restore "
      "the whole directory from a copy or from its bucket. Or keep a copy of it, and go on with what is intact with "
      "`walrusd --force-new-cluster`, which reports what is missing";
  return error;
}

raft::Members only_member(const raft::Consensus& member, const MetadataServiceOptions& options) {
  return {{member.id(), options.node_id, options.peer_address, raft::MemberRole::kVoter}};
}

bool is_rejoining(const raft::Consensus& member, const MetadataServiceOptions& options) {
  const Found found = member.found();
  return found == Found::kDamaged || (found == Found::kJoining && member.id() != raft_id_of(options.disk_id));
}

bool is_outdated(const raft::Consensus& member, const raft::Message& message) {
  const std::uint64_t later_by = message.to.value() - member.id().value();
  return later_by > 0 && later_by <= message.commit && member.found() == Found::kMember;
}

Status prepare_member(raft::Consensus& member, const MetadataServiceOptions& options) {
  WALRUS_TRY(check_levels_in_raft_log(member, options));
  const Found found = member.found();
  if (found == Found::kDamaged) {
    log::error("raft: {}. This node keeps its records, and takes the metadata from the others once they have a leader",
               member.metrics().suspended);
  }
  if (found == Found::kMember || is_rejoining(member, options)) return {};
  if (found == Found::kUnused && options.cluster_id) {
    return fail(ErrorCode::kIdentityRefused,
                fmt::format("{} is empty, but this node is part of a cluster and may have voted. Remove the node from "
                            "the cluster and add it with an empty data directory. Keep the old one: it may have the "
                            "only replica of records, which walrus-cli export reads. A single node needs a backup",
                            options.directory));
  }
  if (found == Found::kUnused && !options.join.empty()) return member.prepare_to_join();
  if (found == Found::kJoining) {
    if (!options.join.empty()) return {};
    // A node that joins has a term only in the moment between a leader's first message and its first entries.
    if (member.vote().term > 0) {
      return fail(ErrorCode::kCorrupt,
                  fmt::format("{} has a vote, but its log is missing or empty. Restore the whole directory from a "
                              "complete copy; `walrus-cli export` reads its records. If this node was stopped while "
                              "it joined a cluster, start it with --join again",
                              options.directory));
    }
    return fail(ErrorCode::kInvalidArgument, "this node has begun to join a cluster: start it with --join again");
  }
  return member.bootstrap(only_member(member, options));
}

Result<ViewPtr> stored_view_of(const raft::Consensus& member, const MetadataServiceOptions& options, io::Disk& disk,
                               ClusterState& state) {
  if (member.found() == Found::kDamaged) return fail(ErrorCode::kCorrupt, member.metrics().suspended);
  WALRUS_ASSIGN(ViewPtr view, view_after_stored_log(disk, options.directory, state));
  if (const std::uint64_t bytes = usage_of(*view).bytes(); bytes > options.metadata_bytes) {
    log::warn(
        "the metadata takes {} KiB, and this node's budget is {} KiB: new topics and groups are refused, and the node "
        "may need more than its --memory-bytes",
        bytes / limits::kKiB, options.metadata_bytes / limits::kKiB);
  }
  const NodeInfo* self = view->find_node(options.node_id);
  if (member.id() == raft_id_of(options.disk_id) || (self != nullptr && self->raft_id == member.id())) return view;
  return fail(ErrorCode::kUnavailable, "the log ends before what this node knew when it lost its files");
}

}  // namespace walrus::metadata
