#include "controller/repair/held_replicas.h"

#include <algorithm>

namespace walrus::controller {

std::vector<storage::SegmentKey> held_replicas(const metadata::View& view, PartitionId id, NodeId self,
                                               storage::ShardStore& store) {
  std::vector<storage::SegmentKey> keys;
  const metadata::PartitionPtr partition = view.find_partition(id);
  if (!partition) return keys;
  for (const metadata::SegmentInfo& segment : partition->segments.local()) {
    if (!segment.has_replica(self)) continue;
    const storage::SegmentKey key{id, segment.id};
    if (!segment.sealed() && store.find(key) == nullptr && !store.may_have_lost(key)) {
      const auto files = store.list(id);
      if (files && std::ranges::count(*files, key) == 0) continue;
    }
    keys.push_back(key);
  }
  return keys;
}

}  // namespace walrus::controller
