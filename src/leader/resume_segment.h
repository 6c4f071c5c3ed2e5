// Opens this node's replica of an open segment for its leader. It gathers the facts for decide_resume() from the
// replica and the metadata, and executes the decision. Loop thread only.
#pragma once

#include "base/result.h"
#include "io/loop.h"
#include "leader/leader_context.h"
#include "metadata/state/view.h"
#include "storage/segment.h"

namespace walrus::leader {

struct ResumedSegment {
  storage::Segment* segment;  ///< never null
  bool read_only;             ///< it is the only copy, and lacks records
};

/// Fails if this node may not lead the partition's last segment. If that has to be sealed first, the seal is requested.
Result<ResumedSegment> resume_segment(const LeaderContext& context, const metadata::PartitionInfo& partition,
                                      bool from_before);

/// How long ago a resumed segment got its first record, by the wall clock and that record's time. If a clock was wrong,
/// or the writer copies old records, the segment is rolled too early or too late, once; no record is lost.
io::Duration age_of(const storage::Segment& segment, const io::Loop& loop);

}  // namespace walrus::leader
