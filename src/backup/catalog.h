// The timelines and checkpoints of a bucket (docs/internals/format/bucket.md): finds, reads and writes them.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "backup/layout.h"
#include "bucket/bucket.h"

namespace walrus::backup {

std::string encode_checkpoint(const metadata::StoredCheckpoint& checkpoint);
/// Safe with any bytes. kCorrupt, or kUnsupported when a newer version has written it.
Result<metadata::StoredCheckpoint> decode_checkpoint(std::string_view bytes);
io::Flow<Result<metadata::StoredCheckpoint>> read_checkpoint(bucket::Bucket& bucket, CheckpointName name);

/// All that have objects.
std::vector<const metadata::Upload*> uploads_in(const metadata::Snapshot& snapshot);

struct TimelineListing {
  std::set<Timeline> ancestors = {};
  std::vector<CheckpointName> checkpoints = {};  ///< oldest first
};
using Catalog = std::map<Timeline, TimelineListing>;

io::Flow<Result<std::vector<CheckpointName>>> list_checkpoints(bucket::Bucket& bucket, Timeline timeline);
io::Flow<Result<Catalog>> read_catalog(bucket::Bucket& bucket);

struct Choice {
  std::int64_t at_ms = INT64_MAX;
  Timeline timeline = 0;  ///< 0: the one that descends from all others
};
/// The newest one that was written at or before the time. It never guesses between unrelated timelines: one of them
/// may be that of an empty cluster which somebody started after the loss.
Result<CheckpointName> choose_checkpoint(const Catalog& catalog, const Choice& choice);

/// Writes a hold into each timeline that is `needed`, and then the marker of the one that follows `before`.
io::Flow<Status> create_timeline(bucket::Bucket& bucket, Timeline timeline, metadata::ArchiveState before,
                                 std::set<Timeline> needed);

}  // namespace walrus::backup
