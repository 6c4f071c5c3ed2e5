// A transaction that was being aborted at one checkpoint is not in its index of aborts yet. The next checkpoint's index
// lacks it, too, if its marker has been trimmed by then. Such aborts are found in the uploaded records.
#pragma once

#include "base/result.h"
#include "io/flow.h"
#include "metadata.pb.h"
#include "object_store/bucket.h"

namespace walrus::backup {

/// Adds to the index of `content` the aborts of its unfinished transactions whose markers come before the segments that
/// `later` continues it with. Both have the same topic (topic_content.h).
io::Flow<Status> add_trimmed_aborts(object_store::Bucket& bucket, metadata::Snapshot& content,
                                    const metadata::Snapshot& later);

}  // namespace walrus::backup
