#include "node/lost_promises.h"

#include <string_view>
#include <utility>

#include "base/checksummed_text.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/partition_id.h"
#include "base/planted_bug.h"
#include "metadata/await_barrier.h"
#include "storage/layout.h"
#include "storage/record_loss.h"

namespace walrus::node {

void LostPromises::find_bound(io::Loop& loop, io::Disk& disk, metadata::MetadataClient& metadata,
                              const std::string& directory) {
  const std::string path = storage::layout::promises_lost_at(directory);
  bound_ = parse_number_file(storage::kLossBoundName, disk.read_file(path).value_or("")).value_or(0);
  if (bound_ == 0) asking_.start(ask_cluster(loop, disk, metadata, directory));
}

Status LostPromises::save(io::Disk& disk, const std::string& directory) const {
  if (bound_ == 0) return {};
  return disk.replace_file(storage::layout::promises_lost_at(directory), number_file(storage::kLossBoundName, bound_));
}

io::Flow<> LostPromises::ask_cluster(io::Loop& loop, io::Disk& disk, metadata::MetadataClient& metadata,
                                     std::string directory) {
  while (!co_await metadata::await_barrier(metadata)) {
    co_await io::delay(loop, limits::kHeartbeatInterval);
  }
  bound_ = metadata.view()->version();
  log::warn("after the loss of a file, the replicas here of all open segments are replaced where others exist");
  if (const Status saved = save(disk, directory); !saved) {
    log::warn("{}; the next start replaces them once more", saved.error().message());
  }
}

bool LostPromises::is_newer(const metadata::View& view, storage::SegmentKey key) const {
  const metadata::Version bound = planted(PlantedBug::kDoubtHasNoBound) ? 0 : bound_.load();
  if (bound != 0 && created_at(key.partition) > bound) return true;
  const metadata::PartitionPtr partition = bound != 0 ? view.find_partition(key.partition) : nullptr;
  if (!partition) return false;
  if (const metadata::SegmentInfo* segment = partition->find(key.segment)) return segment->opened().value() > bound;
  // If a view at or past the bound does not know the segment yet, the segment was opened after the bound.
  return view.version() >= bound && !partition->has_dropped(key.segment);
}

}  // namespace walrus::node
