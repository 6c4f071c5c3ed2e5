// Finds the segments whose objects the bucket has lost, and has them uploaded again where a node holds them.
//
// Failure: call again. Loop thread only.
#pragma once

#include "backup/service/context.h"

namespace walrus::backup {

/// Makes the cluster forget the upload, as `view` has it, of a segment that a node holds.
io::Flow<Status> upload_again(const Context& context, const metadata::View& view, const metadata::SegmentInfo& segment);

/// Lists the objects of all uploads. kRefused, with the topic, if some are missing whose records no node has. kConflict
/// if others are missing: those are uploaded again. kTimedOut after `deadline`.
io::Flow<Status> expect_all_uploads(const Context& context, io::TimePoint deadline);

}  // namespace walrus::backup
