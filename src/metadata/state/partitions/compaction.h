// The rules of compaction that the controller, the cleaner, leaders and readers share. Pure; any thread.
#pragma once

#include <cstdint>

#include "metadata/state/view.h"

namespace walrus::metadata {

/// The maximum age of a view from which a node serves a compacted topic, counted from when the view was last current.
/// An older view may list records whose tombstones are gone. Tombstones are kept this much longer than
/// `delete.retention.ms`.
std::uint64_t max_view_age_ms(const TopicInfo& topic);

/// The base of the first segment that cannot be cleaned, whatever its age: it is open or lost, or may have records of
/// an unfinished transaction.
Offset cleanable_end(const View& view, const PartitionInfo& partition);

}  // namespace walrus::metadata
