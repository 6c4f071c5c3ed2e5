// Checks one upload, and deals with its damage (docs/internals/adr/0089). Any node may do so, and several at once.
//
// If a node holds the records, a damaged object is written again under its key, which also repairs the earlier
// checkpoints. Where that is impossible, as for an index, the upload is given up, and the uploader makes a new one.
// If no node holds them, only an index can be made again, and other damage is reported as lost records. Damage that
// stays gets a note in the bucket.
//
// Failure: kConflict if the upload has changed meanwhile. Other errors are those of the bucket or of Raft. Loop thread
// only.
#pragma once

#include <cstdint>

#include "backup/service/context.h"
#include "io/rate_limit.h"

namespace walrus::backup {

struct UploadVerdict {
  enum class Kind : std::uint8_t { kIntact, kRepaired, kGivenUp, kLost };
  Kind kind = Kind::kIntact;
  // With kLost: the first and the last damage.
  Offset from = {};
  Offset to = {};

  bool is_whole() const { return kind == Kind::kIntact || kind == Kind::kRepaired; }
};

/// Reads the upload from the offset `from` on. A segment without an upload is intact. `limit` may be null.
io::Flow<Result<UploadVerdict>> check_upload(const Context& context, PartitionId partition,
                                             metadata::SegmentInfo segment, Offset from = {},
                                             io::RateLimit* limit = nullptr);

/// The node may write objects into the cluster's timeline.
bool may_write_objects(const Context& context, const metadata::View& view);

}  // namespace walrus::backup
