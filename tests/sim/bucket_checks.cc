#include "tests/sim/bucket_checks.h"

#include <fmt/core.h>

#include "backup/format/restore.h"
#include "backup/format/upload_index.h"
#include "metadata/service/new_cluster.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::sim {

using namespace std::chrono_literals;
using object_store::BlockingBucket;

namespace {

std::vector<backup::CheckpointName> checkpoints_kept_in(const metadata::View& view, const SimCluster& cluster) {
  std::vector<backup::CheckpointName> kept;
  const metadata::BackupState& state = view.backup().state;
  for (const auto& [key, bytes] : cluster.bucket()->objects) {
    const auto name = key.contains("/checkpoints/") ? backup::CheckpointName::parse(key) : std::nullopt;
    if (name && name->timeline == state.timeline() && name->version >= state.kept_from()) kept.push_back(*name);
  }
  return kept;
}

}  // namespace

std::vector<backup::CheckpointName> kept_checkpoints(const SimCluster& cluster) {
  return checkpoints_kept_in(*cluster.newest_view(), cluster);
}

backup::CheckReport check_kept_checkpoints(const SimCluster& cluster, const metadata::View& view) {
  object_store::SimBucket kept;
  kept.objects = cluster.bucket()->objects;
  std::erase_if(kept.objects, [](const auto& object) { return object.first.contains("/checkpoints/"); });
  for (const auto& name : checkpoints_kept_in(view, cluster)) {
    kept.objects[name.key()] = cluster.bucket()->objects[name.key()];
  }
  BlockingBucket blocking(kept);
  backup::CheckReport report = BlockingBucket::run(backup::check_bucket(blocking, {})).value();
  if (report.checkpoints == 0) report.faults.clear();
  for (std::string& fault : report.faults) fault.insert(0, "S2: ");
  for (const metadata::PartitionPtr& partition : backup::all_partitions(view)) {
    for (const metadata::SegmentInfo& segment : partition->segments) {
      if (segment.evicted && !segment.evictable()) {
        report.faults.push_back(
            fmt::format("S1: {} segment {} is evicted, and not uploaded", partition->name, segment.id));
      }
      if (segment.uploaded_end() == segment.base) continue;
      const auto index = BlockingBucket::run(backup::download_index(blocking, *segment.upload));
      for (const std::string& key : index.value_or(backup::UploadIndex({})).keys(*segment.upload)) {
        if (!kept.objects.contains(key)) report.faults.push_back("S1: the bucket lacks " + key);
      }
    }
  }
  return report;
}

std::string await_sweep(SimCluster& cluster) {
  std::uint64_t unneeded = 1;
  for (int windows = 0; windows < 4 && unneeded > 0; ++windows) {
    const auto has_passed = [&cluster, since = cluster.newest_view()->version()] {
      return cluster.newest_view()->backup().state.kept_from() > since;
    };
    for (int polls = 0; polls < 480 && !has_passed(); ++polls) cluster.world().run_for(250ms);
    if (!has_passed()) return "S4: no checkpoint expires; " + metadata::bucket_error(*cluster.newest_view());
    cluster.world().run_for(1s);
    const backup::CheckReport report = check_kept_checkpoints(cluster, *cluster.newest_view());
    if (!report.faults.empty()) return report.faults.front();
    unneeded = report.unneeded;
  }
  return unneeded == 0 ? "" : fmt::format("S4: {} objects stay that no checkpoint needs", unneeded);
}

Result<std::int64_t> restore_checkpoint(SimCluster& cluster, const backup::CheckpointName& checkpoint) {
  const NodeId node(1);
  BlockingBucket blocking(*cluster.bucket());
  const backup::RestoreOptions options{.choice = {checkpoint.time_ms, checkpoint.timeline},
                                       .location = "/bucket",
                                       .node = node,
                                       .disk_id = cluster.disk_id(node),
                                       .peer_address = address_of(node),
                                       .random = checkpoint.timeline + 1};
  WALRUS_ASSIGN(const backup::Restored restored, BlockingBucket::run(backup::restore_cluster(blocking, options)));
  WALRUS_TRY(metadata::found_cluster(cluster.disk(node), "/node/raft", restored.state));
  WALRUS_TRY(
      cluster.disk(node).replace_file("/node/cluster", metadata::uuid_from_bytes(restored.state.cluster_id()).hex()));
  if (!cluster.form()) return fail(ErrorCode::kUnavailable, "the restored cluster did not form");
  return checkpoint.complete ? restored.recovery_point_ms : 0;
}

}  // namespace walrus::sim
