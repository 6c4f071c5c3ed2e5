#include "backup/format/restore.h"

#include "backup/format/recovery_point.h"
#include "backup/format/restored_state.h"
#include "metadata/service/new_cluster.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::backup {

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
  if (options.drill) co_return restored;
  std::set<Timeline> needed;
  for (const metadata::Upload* upload : uploads_in(restored.state)) needed.insert(upload->timeline());
  const Origin origin{restored.name.version, options.now_ms, !restored.name.complete};
  WALRUS_CO_TRY(co_await create_timeline(bucket, options.random, checkpoint.state().backup(), origin, needed));
  WALRUS_CO_TRY(co_await read_checkpoint(bucket, restored.name));
  co_return restored;
}

}  // namespace walrus::backup
