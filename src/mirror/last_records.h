// Checks that a source still has the last record of each copy. Leader epochs show most truncations, but a broker with
// ZooKeeper that has lost the end of its log at a power cut keeps its epoch, and gives the same offsets again.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "io/flow.h"
#include "mirror/context.h"
#include "mirror/source.h"

namespace walrus::mirror {

struct CopyEnd {
  metadata::PartitionPtr partition;
  Uuid source_topic_id;
  std::int32_t source_epoch = -1;  ///< of its leader there
  Offset end;                      ///< committed
};

/// One result for each copy, all of which `leader` leads at the source. kConflict: the source has another record at
/// that offset, or none. Other errors: it is not known. Success also if there is nothing to compare, because the copy
/// has no record near its end, or retention or compaction has removed it at the source.
io::Flow<std::vector<Status>> compare_last_records(Context& context, SourceConnection& leader,
                                                   std::span<const CopyEnd> copies);

}  // namespace walrus::mirror
