// Which replicas of a partition a round of the scrub reads. Loop thread of the shard; may list a directory.
#pragma once

#include <vector>

#include "metadata/metadata_client.h"
#include "storage/shard_store.h"

namespace walrus::controller {

/// Leaves out an open segment that has no file and needs none: a large cluster has many, and opening them takes memory.
std::vector<storage::SegmentKey> held_replicas(const metadata::View& view, PartitionId id, NodeId self,
                                               storage::ShardStore& store);

}  // namespace walrus::controller
