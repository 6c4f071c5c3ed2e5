#include "cli/inspect_metadata.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "cli/node_directory.h"
#include "embedded/catalog_log.h"
#include "embedded/stored_catalog.h"
#include "metadata/service/stored_view.h"
#include "metadata/state/partitions/known_end.h"
#include "storage/layout.h"
#include "storage/record_loss.h"

namespace walrus::cli {
namespace {

/// This node must have the segment's records up to here, as far as the metadata can tell.
Offset expected_end(const metadata::View& view, const metadata::PartitionInfo& partition,
                    const metadata::SegmentInfo& segment, NodeId node, bool all_synced) {
  if (!segment.has_replica(node)) return segment.base;
  if (segment.sealed()) return segment.end;
  // A replica of a replicated segment may lack records that a quorum has. With an fsync policy weaker than `always`, a
  // power cut may have lost records.
  const bool has_all = all_synced && segment.replicas.size() == 1 &&
                       (!partition.topic->options.fsync || partition.topic->options.fsync->always());
  return has_all ? std::max(segment.base, metadata::known_end(view, partition)) : segment.base;
}

/// Whether the file's hash differs from the hash recorded at the seal. A valid checksum does not prove that a batch is
/// the one that was sealed. The file's hash is known only after every batch was checked.
bool differs_from_sealed(const storage::Inspection& found, storage::SegmentKey key,
                         const metadata::SegmentInfo& sealed) {
  const auto file = std::ranges::lower_bound(found.segments, key, {}, &storage::SegmentInspection::key);
  if (file == found.segments.end() || file->key != key || !file->damage.empty()) return false;
  return file->end == sealed.end && file->hash != 0 && sealed.hash != 0 && file->hash != sealed.hash;
}

}  // namespace

std::map<PartitionId, std::string> find_losses_of_wal(io::Disk& disk, const std::string& directory,
                                                      const metadata::View& view) {
  std::map<PartitionId, std::string> losses;
  const auto bound = storage::find_record_loss(disk, directory);
  const auto node = owner_of(disk, directory);
  if (!bound || !node) return losses;
  for (const auto& [name, partition] : view.partitions()) {
    const metadata::SegmentInfo& open = partition->last();
    if (!open.has_replica(*node) || open.opened().value() > *bound) continue;
    losses[partition->id] = fmt::format(
        "topic {} (id {}) segment {}: it may lack records, since the node has lost a part of its write-ahead log", name,
        partition->id, open.id);
  }
  return losses;
}

Result<std::vector<std::string>> find_missing(io::Disk& disk, const std::string& directory,
                                              const storage::Inspection& found) {
  const auto node = owner_of(disk, directory);
  if (!node) {
    const std::string catalog = storage::layout::topic_directory(directory, embedded::kCatalogTopic);
    WALRUS_ASSIGN(const bool is_store, disk.exists(catalog));
    if (is_store) WALRUS_TRY(embedded::check_stored_catalog(disk, directory));
    return {};
  }
  WALRUS_ASSIGN(const metadata::ViewPtr view, metadata::read_stored_view(disk, directory + "/raft"));
  const bool all_synced = std::ranges::none_of(found.logs, &storage::LogInspection::unsynced);
  std::vector<std::string> missing;
  for (const auto& [name, partition] : view->partitions()) {
    for (const metadata::SegmentInfo& segment : partition->segments) {
      const Offset expected = expected_end(*view, *partition, segment, *node, all_synced);
      const Offset end = found.end_of({partition->id, segment.id}, segment.base);
      const bool is_final =
          segment.sealed() && segment.has_replica(*node) && !found.logged_ends.contains({partition->id, segment.id});
      if (is_final && differs_from_sealed(found, {partition->id, segment.id}, segment)) {
        missing.push_back(fmt::format("topic {} (id {}) segment {}: the content differs from the sealed one", name,
                                      partition->id, segment.id));
      }
      if (end >= expected) continue;
      missing.push_back(
          fmt::format("topic {} (id {}) segment {}: offsets {} to {} are missing, the copy here ends at {}", name,
                      partition->id, segment.id, end, expected.value() - 1, end));
    }
  }
  for (auto& [id, loss] : find_losses_of_wal(disk, directory, *view)) missing.push_back(std::move(loss));
  return missing;
}

}  // namespace walrus::cli
