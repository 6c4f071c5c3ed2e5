// Saves the records that a replica has past the end of its sealed segment, before they are cut. Loop thread only.
#pragma once

#include "storage/shard_store.h"

namespace walrus::replication {

/// Copies the replica's records from `from` on to the quarantine, and logs that. Can be repeated.
void quarantine_records(storage::ShardStore& store, storage::SegmentKey key, Offset from, io::Done done);

}  // namespace walrus::replication
