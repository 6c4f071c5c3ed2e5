#include "backup/format/restore.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>

#include "backup/format/damage_notes.h"
#include "backup/format/recovery_point.h"
#include "backup/format/restored_state.h"
#include "metadata/service/new_cluster.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::backup {
namespace {

/// A node that has kept the flags of its restore, and then loses its disk, must not begin a second cluster while the
/// other nodes are down: they have later records.
Status check_not_restored_before(const Catalog& catalog, const Choice& choice, const CheckpointName& chosen) {
  const bool is_default_choice = choice.timeline == 0 && choice.at_ms == Choice().at_ms;
  for (const auto& [timeline, listing] : catalog) {
    if (!listing.restored || listing.checkpoints.empty() || listing.ancestors.empty()) continue;
    const bool has_same_origin = listing.ancestors.back() == chosen.timeline && listing.shared == chosen.version;
    if (!has_same_origin && !(is_default_choice && timeline == chosen.timeline)) continue;
    return fail(ErrorCode::kIdentityRefused,
                fmt::format("this backup was restored before, and that cluster has gone on in timeline {}. If this "
                            "node has only lost its disk, remove the directory restoring_<node id> from its data "
                            "directory, and start it with --bucket and --join in place of --restore-from. If that "
                            "cluster is gone, add --restore-again",
                            timeline_name(timeline)));
  }
  return {};
}

}  // namespace

Result<metadata::Snapshot> restored_cluster(const metadata::StoredCheckpoint& checkpoint,
                                            const RestoreOptions& options) {
  WALRUS_ASSIGN(metadata::Snapshot state, restored_state(checkpoint, options.now_ms));
  metadata::Snapshot::Node& node = *state.add_nodes();
  node.set_node_id(options.node.value());
  node.set_disk_id(metadata::uuid_bytes(options.disk_id));
  node.set_raft_id(metadata::raft_id_of(options.disk_id).value());
  node.set_peer_address(options.peer_address);
  node.set_level(metadata::kKnownLevel);
  node.set_incarnation(state.version() + metadata::kSkippedIndexes);
  state.set_version(node.incarnation() + 1);
  // A new cluster id shuts the old nodes out. Its first half is kept, because Kafka's topic ids contain it and must
  // stay the same for running clients.
  state.set_cluster_id(
      metadata::uuid_bytes(Uuid(metadata::uuid_from_bytes(state.cluster_id()).high(), options.random)));
  for (metadata::Snapshot::Topic& partition : *state.mutable_topics()) {
    metadata::Snapshot::Segment& open = *partition.mutable_segments()->rbegin();
    open.set_epoch(state.version());
    open.set_leader(node.node_id());
    open.add_replicas(node.node_id());
  }
  const metadata::BackupState& before = checkpoint.state().backup();
  state.clear_backup();
  metadata::BackupState& backup = *state.mutable_backup();
  backup.set_location(options.location);
  backup.set_drill(options.drill);
  backup.set_timeline(options.drill ? before.timeline() : options.random);
  *backup.mutable_ancestors() = before.ancestors();
  backup.add_ancestors(before.timeline());
  WALRUS_TRY(metadata::ClusterState().restore(state.SerializeAsString()));
  return state;
}

io::Flow<Result<Restored>> restore_cluster(object_store::Bucket& bucket, RestoreOptions options) {
  WALRUS_CO_ASSIGN(const Catalog catalog, co_await read_histories(bucket));
  WALRUS_CO_ASSIGN(const ChosenCheckpoint chosen, co_await read_chosen_checkpoint(bucket, catalog, options.choice));
  if (!options.drill && !options.again) WALRUS_CO_TRY(check_not_restored_before(catalog, options.choice, chosen.name));
  const metadata::StoredCheckpoint& checkpoint = chosen.content;
  Restored restored;
  restored.name = chosen.name;
  WALRUS_CO_ASSIGN(restored.state, restored_cluster(checkpoint, options));
  restored.recovery_point_ms = checkpoint.began_ms();
  std::set<std::uint64_t> behind;
  for (const auto& range : checkpoint.ranges()) {
    if (range.behind()) behind.insert(range.partition());
  }
  for (const auto& partition : restored.state.topics()) {
    if (behind.contains(partition.id())) restored.behind.push_back(partition.name());
  }
  WALRUS_CO_ASSIGN(const auto notes, co_await list_damage_notes(bucket, restored.name.timeline));
  restored.is_damaged = std::ranges::any_of(needs_noted_objects(restored.state, notes), std::identity());
  if (options.drill) co_return restored;
  std::set<Timeline> needed;
  for (const metadata::Upload* upload : uploads_in(restored.state)) needed.insert(upload->timeline());
  const Origin origin{restored.name.version, options.now_ms, !restored.name.complete, /*restored=*/true};
  WALRUS_CO_TRY(co_await create_timeline(bucket, options.random, checkpoint.state().backup(), origin, needed));
  WALRUS_CO_TRY(co_await read_checkpoint(bucket, restored.name));
  co_return restored;
}

}  // namespace walrus::backup
