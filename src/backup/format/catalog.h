// The timelines and checkpoints of a bucket (docs/internals/format/bucket.md): finds, reads and writes them.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "backup/format/layout.h"
#include "object_store/bucket.h"

namespace walrus::backup {

std::string encode_checkpoint(const metadata::StoredCheckpoint& checkpoint);
/// Safe with any bytes. kCorrupt, or kUnsupported when a newer version has written it.
Result<metadata::StoredCheckpoint> decode_checkpoint(std::string_view bytes);
io::Flow<Result<metadata::StoredCheckpoint>> read_checkpoint(object_store::Bucket& bucket, CheckpointName name);

/// The uploads of the snapshot's segments that have objects.
std::vector<const metadata::Upload*> uploads_in(const metadata::Snapshot& snapshot);

struct TimelineListing {
  std::vector<Timeline> ancestors = {};          ///< oldest first; the last one is the parent
  std::vector<CheckpointName> checkpoints = {};  ///< oldest first
  /// The timeline includes its parent's checkpoints up to this Raft index. Nothing if its marker does not say.
  std::optional<std::uint64_t> shared = {};
  /// From this time on the timeline may have had records that its parent lacks. INT64_MAX if its marker does not say.
  std::int64_t began_ms = INT64_MAX;
  /// The timeline was restored from a partial checkpoint, so it may lack records of any ancestor.
  bool from_partial = false;
  /// A restore has begun the timeline. Markers before 0.5.0 do not say.
  bool restored = false;
  /// False if the bucket has the timeline's checkpoints, but has lost its marker. Its ancestors are then unknown.
  bool has_marker = true;
};
/// Fills in all but `checkpoints`. Safe with any text.
TimelineListing parse_marker(std::string_view text);
using Catalog = std::map<Timeline, TimelineListing>;

io::Flow<Result<std::vector<CheckpointName>>> list_checkpoints(object_store::Bucket& bucket, Timeline timeline);
io::Flow<Result<Catalog>> read_catalog(object_store::Bucket& bucket);
/// What to tell people about a timeline without `has_marker`.
std::string lost_marker_text(Timeline timeline);

/// How a timeline began. The fields are those of TimelineListing.
struct Origin {
  std::uint64_t shared = 0;
  std::int64_t began_ms = 0;
  bool from_partial = false;
  bool restored = false;
};
/// Writes a hold into each timeline in `needed`, and then the marker of `timeline`, which follows that of `before`.
io::Flow<Status> create_timeline(object_store::Bucket& bucket, Timeline timeline, metadata::BackupState before,
                                 Origin origin, std::set<Timeline> needed);

}  // namespace walrus::backup
