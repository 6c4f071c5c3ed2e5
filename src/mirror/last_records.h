// Checks that a source still has the last record of each copy. Leader epochs show most truncations, but a broker with
// ZooKeeper that has lost the end of its log at a power cut keeps its epoch, and gives the same offsets again.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "io/flow.h"
#include "mirror/context.h"
#include "mirror/source.h"

namespace walrus::mirror {

struct CopyEnd {
  metadata::PartitionPtr partition;
  Uuid source_topic_id;
  std::int32_t source_epoch = -1;  ///< the epoch of the partition's leader at the source
  Offset end;                      ///< the committed end of the copy
};

/// The offset of the record that both sides have. Nothing if there is none to compare, because the copy has no record
/// near its end, or retention or compaction has removed it at the source. kConflict: the source has another record at
/// that offset, or none. Any other error: the comparison could not be made.
using LastRecordMatch = Result<std::optional<Offset>>;

/// One result for each copy, all of which `leader` leads at the source.
io::Flow<std::vector<LastRecordMatch>> compare_last_records(Context& context, SourceConnection& leader,
                                                            std::span<const CopyEnd> copies);

/// Compares copies that may have different leaders at the source, and sets their source_epoch from `described`, which
/// is the result of the last describe() of `source`.
io::Flow<std::vector<LastRecordMatch>> compare_last_records(Context& context, Source& source,
                                                            const SourceTopics& described, std::vector<CopyEnd> copies);

}  // namespace walrus::mirror
