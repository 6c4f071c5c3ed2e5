#include "metadata/state/cluster_state.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "metadata/state/access/access_changes.h"
#include "metadata/state/access/quota_table.h"
#include "metadata/state/backup/backup_table.h"
#include "metadata/state/backup/restored_topic.h"
#include "metadata/state/budget.h"
#include "metadata/state/consumer_groups/consumer_group_store.h"
#include "metadata/state/consumer_groups/consumer_group_table.h"
#include "metadata/state/consumer_groups/group_config_table.h"
#include "metadata/state/consumer_groups/group_expiry.h"
#include "metadata/state/cursors/cursor_table.h"
#include "metadata/state/mirrors/mirror_table.h"
#include "metadata/state/nodes/node_table.h"
#include "metadata/state/partitions/changed_partitions.h"
#include "metadata/state/partitions/cleaning_table.h"
#include "metadata/state/partitions/cluster_defaults.h"
#include "metadata/state/partitions/holder_table.h"
#include "metadata/state/partitions/segment_table.h"
#include "metadata/state/partitions/topic_table.h"
#include "metadata/state/snapshot_reader.h"
#include "metadata/state/snapshot_writer.h"
#include "metadata/state/transactions/producer_table.h"
#include "metadata/state/transactions/transaction_index.h"
#include "metadata/state/transactions/transaction_table.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::metadata {
namespace {

Status init_cluster(Draft& draft, const InitCluster& command) {
  const Uuid id = uuid_from_bytes(command.cluster_id());
  if (id.is_nil()) return fail(ErrorCode::kInvalidArgument, "the cluster id is missing");
  if (draft.cluster_id() == id) return {};
  if (!draft.cluster_id().is_nil()) {
    return fail(ErrorCode::kConflict, fmt::format("the cluster has the id {}", draft.cluster_id()));
  }
  draft.set_cluster_id(id);
  return {};
}

/// Older programs refuse ACLs for transactional ids, so all nodes refuse them until every node supports them.
Status check_resources(const Draft& draft, const ChangeRights& command) {
  const auto is_new = [](const Right& acl) { return acl.resource() == std::to_underlying(Resource::kTransactionalId); };
  const bool any_new = std::ranges::any_of(command.add(), is_new) || std::ranges::any_of(command.remove(), is_new);
  if (!any_new || draft.has(Feature::kTransactions)) return {};
  return fail(ErrorCode::kInvalidArgument, "ACLs for transactional ids need the upgrade of all nodes");
}

Status put_access(Draft& draft, Result<AccessPtr> after) {
  if (!after) return fail(after.error());
  draft.set_access(*std::move(after));
  return {};
}

}  // namespace

// NOLINTNEXTLINE(readability-function-size): a table, with one row for each command
Status ClusterState::apply(Version index, const Command& command) {
  advance(index);
  results_.Clear();
  switch (command.kind_case()) {
    case Command::kNoop:
      return {};
    case Command::kInitCluster:
      return init_cluster(draft_, command.init_cluster());
    case Command::kCreateTopic:
      return create_topic(draft_, index, command.create_topic());
    case Command::kSealAndOpen:
      return seal_and_open(draft_, index, command.seal_and_open());
    case Command::kCommitCursors:
      return commit_cursors(draft_, command.commit_cursors());
    case Command::kUpsertNode:
      return upsert_node(draft_, index, command.upsert_node());
    case Command::kSetNodeState:
      return set_node_state(draft_, command.set_node_state());
    case Command::kBeginSeal:
      return begin_seal(draft_, index, command.begin_seal());
    case Command::kCompleteSealAndOpen:
      return complete_seal_and_open(draft_, index, command.complete_seal_and_open());
    case Command::kAddHolder:
      return add_holder(draft_, command.add_holder());
    case Command::kDropHolder:
      return drop_holder(draft_, index, command.drop_holder());
    case Command::kDiscardCopy:
      return discard_copy(draft_, index, command.discard_copy());
    case Command::kConfirmDiscard:
      return confirm_discard(draft_, command.confirm_discard());
    case Command::kSetDraining:
      return set_draining(draft_, command.set_draining());
    case Command::kSetDiskUse:
      return set_disk_use(draft_, command.set_disk_use());
    case Command::kSetTopicOptions:
      return set_topic_options(draft_, index, command.set_topic_options());
    case Command::kSetClusterDefaults:
      return set_cluster_defaults(draft_, index, command.set_cluster_defaults());
    case Command::kMigrateTopicSettings:
      return migrate_topic_settings(draft_, command.migrate_topic_settings());
    case Command::kTrimTopic:
      return trim_topic(draft_, command.trim_topic());
    case Command::kDeleteTopic:
      return delete_topic(draft_, index, command.delete_topic());
    case Command::kFenceTopic:
      return fence_topic(draft_, command.fence_topic());
    case Command::kRegisterProducer:
      return register_producer(draft_, index, command.register_producer());
    case Command::kConfirmDeletions:
      return confirm_deletions(draft_, command.confirm_deletions());
    case Command::kSetPartitions:
      return set_partitions(draft_, index, command.set_partitions());
    case Command::kSetListener:
      return set_listener(draft_, command.set_listener());
    case Command::kRaiseLevel:
      return raise_level(draft_, command.raise_level());
    case Command::kOpenConsumerGroup:
      return open_consumer_group(draft_, index, command.open_consumer_group());
    case Command::kSetGroupConfigs:
      return set_group_configs(draft_, command.set_group_configs());
    case Command::kExpireGroups:
      return expire_groups(draft_, command.expire_groups());
    case Command::kCommitOffsets:
      return commit_offsets(draft_, index, command.commit_offsets(), results_);
    case Command::kChangeTransactions:
      return change_transactions(draft_, index, command.change_transactions(), results_);
    case Command::kSetUser:
      return put_access(draft_, set_user(draft_.access(), command.set_user(), draft_.partition_count() > 0));
    case Command::kDeleteUser:
      return put_access(draft_, delete_user(draft_.access(), command.delete_user()));
    case Command::kChangeRights:
      WALRUS_TRY(check_resources(draft_, command.change_rights()));
      return put_access(draft_, change_acls(draft_.access(), command.change_rights(), draft_.level()));
    case Command::kSetClusterSecret:
      if (draft_.cluster_secret().empty()) draft_.set_cluster_secret(command.set_cluster_secret());
      return {};
    case Command::kSetQuota:
      return set_quota(draft_, command.set_quota());
    case Command::kChangeBackup:
      return apply_to_backup(index, command.change_backup());
    case Command::kChangeMirror:
      return change_mirror(draft_, index, command.change_mirror());
    case Command::kBeginCleaning:
      return begin_cleaning(draft_, index, command.begin_cleaning());
    case Command::kTakeOverCleaning:
      return take_over_cleaning(draft_, command.take_over_cleaning());
    case Command::kStageCleaned:
      return stage_cleaned(draft_, command.stage_cleaned());
    case Command::kSwapCleaned:
      return swap_cleaned(draft_, command.swap_cleaned());
    case Command::kEndCleaning:
      return end_cleaning(draft_, index, command.end_cleaning());
    case Command::KIND_NOT_SET:
      break;
  }
  return fail(ErrorCode::kUnsupported, "unknown command: " + newer_program_needed(draft_.level(), draft_.known_level));
}

std::shared_ptr<ClusterState> ClusterState::copy() {
  draft_.publish();  // afterwards neither state writes to a part that they share
  return std::make_shared<ClusterState>(*this);
}

Status ClusterState::apply_to_backup(Version index, const ChangeBackup& command) {
  if (!command.has_restore()) {
    WALRUS_TRY(change_backup(draft_, index, command));
    published_.reset();  // otherwise each frozen state would keep the previous frozen state alive
    if (!command.has_begin_checkpoint()) return {};
    auto frozen = copy();
    draft_.backup_for_writing().frozen = std::move(frozen);
    return {};
  }
  WALRUS_TRY(stage_restored_piece(draft_, command.restore()));
  if (!command.restore().last()) return {};
  const std::string topic = std::exchange(*draft_.backup_for_writing().state.mutable_staged(), {});
  const auto trial = copy();
  WALRUS_TRY(restore_topic(trial->draft_, index, topic));
  if (const std::string broken = trial->broken_since(draft_); !broken.empty()) {
    return fail(ErrorCode::kConflict, broken);
  }
  const std::uint64_t used = usage_of(draft_).bytes();
  WALRUS_TRY(check_growth(draft_, std::max(used, usage_of(trial->draft_).bytes()) - used));
  *this = std::move(*trial);
  return {};
}

void ClusterState::advance(Version index) {
  WALRUS_ASSERT(index > draft_.version(), "commands are applied in the order of the log, once");
  draft_.set_version(index);
}

void ClusterState::set_members(const raft::Members& members) {
  metadata::set_members(draft_, members);
  published_.reset();
}

ViewPtr ClusterState::view() {
  if (published_ == nullptr || published_->version() != draft_.version()) published_ = draft_.publish();
  return published_;
}

std::string ClusterState::snapshot() const {
  std::string bytes;
  raft::SnapshotSteps next_step = write_snapshot({std::shared_ptr<void>(), &draft_});
  while (!next_step(bytes)) {
  }
  return bytes;
}

raft::SnapshotSteps ClusterState::begin_snapshot() { return snapshot_of(copy()); }

raft::SnapshotSteps ClusterState::snapshot_of(const std::shared_ptr<const ClusterState>& frozen) {
  return write_snapshot({frozen, &frozen->draft_});
}

Status ClusterState::restore(std::string_view snapshot) {
  ClusterState fresh(draft_.known_level);
  WALRUS_TRY(read_snapshot(snapshot, fresh.draft_));
  if (const std::string broken = fresh.broken_invariant(); !broken.empty()) {
    return fail(ErrorCode::kCorrupt, "snapshot: " + broken);
  }
  *this = std::move(fresh);
  return {};
}

std::string ClusterState::broken_invariant() const {
  const std::string broken = broken_since(*View::empty());
  return broken.empty() ? broken_consumer_group_sums(draft_) : broken;
}

std::string ClusterState::broken_since(const View& sound) const {
  std::string broken;
  each_changed_partition(&sound, draft_, [&](const PartitionInfo*, const PartitionInfo& partition) {
    for (const auto check :
         {broken_segments, broken_cleaning, broken_backup, broken_cursors, broken_topic, broken_mirror}) {
      if (broken.empty()) broken = check(draft_, partition);
    }
  });
  if (broken.empty()) broken = broken_transactions(draft_);
  for (std::size_t i = 0; i < View::kStripes; ++i) {
    const auto& groups = draft_.stripe(i).consumer_groups;
    if (&draft_.stripe(i) == &sound.stripe(i)) continue;
    for (const auto& [name, group] : groups) {
      const bool changed = group != sound.stripe(i).consumer_groups.get(name);
      if (broken.empty() && changed) broken = broken_consumer_group(draft_, name, *group);
    }
  }
  return broken;
}

}  // namespace walrus::metadata
