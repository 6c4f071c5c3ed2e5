// Reads an upload from the bucket, and compares it with its checksums.
//
// Failure: damage is a result. An error means that the bucket cannot be read. A read may be garbled on its way, and an
// unmounted directory lacks every object. So damage counts only if it shows in several reads, and while the bucket has
// the timeline's marker. Loop thread only.
#pragma once

#include <cstdint>
#include <optional>

#include "backup/format/upload_index.h"
#include "backup/service/context.h"
#include "io/rate_limit.h"

namespace walrus::backup {

struct UploadDamage {
  /// The records that cannot be read. None if only the producer snapshot is damaged.
  Offset from;
  Offset to;
  std::uint64_t version = 0;         ///< of the damaged object
  std::optional<UploadIndex> index;  ///< if that is intact
  Error error;
};

/// The first damage of the segment's upload, in its index or in the blocks with offsets from `from` up to `to`. `limit`
/// may be null. REQUIRES: the upload has objects.
io::Flow<Result<std::optional<UploadDamage>>> find_damage(const Context& context, const metadata::SegmentInfo& segment,
                                                          Offset from, Offset to, io::RateLimit* limit = nullptr);

}  // namespace walrus::backup
