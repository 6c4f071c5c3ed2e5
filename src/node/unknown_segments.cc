#include "node/unknown_segments.h"

#include <fmt/core.h>

#include <chrono>
#include <utility>

#include "base/assert.h"
#include "base/log.h"
#include "base/partition_id.h"
#include "metadata/await_barrier.h"
#include "metadata/state/partitions/cleaning.h"
#include "metadata/state/partitions/segments.h"
#include "storage/layout.h"

namespace walrus::node {
namespace {

constexpr auto kBarrierRetryDelay = std::chrono::milliseconds(100);

bool has_given_id(const metadata::View& view, storage::SegmentKey key) {
  const metadata::PartitionPtr partition = view.find_partition(key.partition);
  if (!partition) return created_at(key.partition) <= view.version();
  if (key.segment < metadata::kFirstCleanedId) return key.segment <= partition->last().id;
  return key.segment <= partition->cleaning->next_id;  // a pass of compaction writes the segment with the next id
}

bool has_forgotten(const metadata::View& view, storage::SegmentKey key) {
  if (view.find_partition(key.partition)) return !has_given_id(view, key);
  return !view.deleted_partitions().contains(key.partition);
}

}  // namespace

std::vector<storage::SegmentKey> newest_known_segments(const metadata::View& view,
                                                       std::span<const storage::SegmentKey> segments) {
  std::vector<storage::SegmentKey> newest;
  for (const storage::SegmentKey key : segments) {
    const metadata::PartitionPtr partition = view.find_partition(key.partition);
    if (!partition || key.segment > partition->last().id) continue;
    if (!newest.empty() && newest.back().partition == key.partition) newest.pop_back();
    newest.push_back(key);
  }
  return newest;
}

std::vector<storage::SegmentKey> unknown_segments(const metadata::View& view,
                                                  std::vector<storage::SegmentKey> segments) {
  std::erase_if(segments, [&](storage::SegmentKey key) { return has_given_id(view, key); });
  segments.shrink_to_fit();
  return segments;
}

Error metadata_too_old(const std::string& directory, const std::string& what_is_unknown) {
  return {ErrorCode::kCorrupt,
          fmt::format("the metadata in {0}/raft has lost its end, or is older than the segments: it does not know {1}. "
                      "Restore the whole directory from a complete copy. Or, if other nodes "
                      "have intact metadata, remove this node and start it with an empty directory. Or save the "
                      "records with `walrus-cli export {0}`, and go on with what is here with `walrusd "
                      "--force-new-cluster`",
                      directory, what_is_unknown)};
}

Error metadata_too_old(const std::string& directory, std::span<const storage::SegmentKey> unknown) {
  const std::string first = storage::layout::segment_log(directory, unknown.front());
  return metadata_too_old(directory, fmt::format("{} (unknown segments: {})", first, unknown.size()));
}

io::Flow<> expect_cluster_to_know(io::Loop& loop, io::Disk& disk, metadata::MetadataClient& metadata,
                                  std::string directory, StoredSegments segments) {
  while (true) {
    const Status caught_up = co_await metadata::await_barrier(metadata);
    if (caught_up) break;
    if (caught_up.error().code == ErrorCode::kShuttingDown) co_return;
    co_await io::delay(loop, kBarrierRetryDelay);
  }
  const metadata::ViewPtr view = metadata.view();
  const std::vector<storage::SegmentKey> unknown = unknown_segments(*view, std::move(segments.unknown));
  if (!unknown.empty()) fatal(ExitCode::kCorrupt, metadata_too_old(directory, unknown).message());
  for (const storage::SegmentKey key : segments.newest_known) {
    if (!has_forgotten(*view, key)) continue;
    const std::string path = storage::layout::segment_log(directory, key);
    if (!disk.exists(path).value_or(true)) continue;  // its topic was deleted meanwhile
    log::error(
        "the cluster has lost changes of the metadata that only this node had, and does not know {}. Its records may "
        "have been acknowledged, and are not served. Save them now with walrus-cli export",
        path);
  }
}

}  // namespace walrus::node
