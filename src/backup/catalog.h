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
  std::vector<Timeline> ancestors = {};          ///< oldest first; the last one is its parent
  std::vector<CheckpointName> checkpoints = {};  ///< oldest first
  /// Its history includes the parent's checkpoints up to this Raft index. Nothing: its marker does not say.
  std::optional<std::uint64_t> shared = {};
};
/// Fills in `ancestors` and `shared`. Safe with any text.
TimelineListing parse_marker(std::string_view text);
using Catalog = std::map<Timeline, TimelineListing>;

io::Flow<Result<std::vector<CheckpointName>>> list_checkpoints(bucket::Bucket& bucket, Timeline timeline);
io::Flow<Result<Catalog>> read_catalog(bucket::Bucket& bucket);

/// Writes a hold into each timeline that is `needed`, and then the marker of the one that follows `before`. For
/// `shared` see TimelineListing.
io::Flow<Status> create_timeline(bucket::Bucket& bucket, Timeline timeline, metadata::ArchiveState before,
                                 std::uint64_t shared, std::set<Timeline> needed);

}  // namespace walrus::backup
