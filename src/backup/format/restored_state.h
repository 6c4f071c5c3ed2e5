// Turns a checkpoint into the metadata that a restore begins with. Open transactions are aborted. Each partition ends
// at its cut, has all its records in the bucket, and a new open segment that has no replicas yet. Positions of groups
// lie within their partitions. Pure; safe with any checkpoint.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "metadata.pb.h"

namespace walrus::backup {

/// `now_ms` makes Kafka's leader epochs higher than those of earlier restores. kCorrupt for an invalid checkpoint.
Result<metadata::Snapshot> restored_state(const metadata::StoredCheckpoint& checkpoint, std::int64_t now_ms);

/// The first segment of `partition` that may have records of a transaction which began in the segment `began`. That
/// one may have been empty, or trimmed.
std::uint64_t first_segment_from(const metadata::Snapshot::Topic& partition, std::uint64_t began);

}  // namespace walrus::backup
