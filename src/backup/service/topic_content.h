// The part of a checkpoint's state that the restore of one topic needs. Pure; any thread.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::backup {

/// The topic's partitions in their order, and what refers to them.
metadata::Snapshot only_topic(metadata::Snapshot all, const std::string& name);

/// A later checkpoint is needed to bring the trimmed records of `topic` back in front of its own.
bool needs_later_checkpoint(const metadata::Snapshot& content, const metadata::View& view,
                            const metadata::TopicInfo& topic);
/// A transaction in the topic was being aborted in a checkpoint's `state`. Its marker may be trimmed before the next
/// one.
bool has_unfinished_abort(const metadata::Snapshot& state, const metadata::Snapshot& content);
/// Adds the entries whose markers the index of `content` lacks.
void add_later_aborts(metadata::Snapshot& content, const metadata::Snapshot::PartitionAborts& later);
/// A later checkpoint has every record that was written after those of `content`.
bool continues(const metadata::Snapshot& content, const metadata::Snapshot& later);
/// Adds the segments of a later checkpoint that compaction has not changed. REQUIRES: continues().
void continue_with(metadata::Snapshot& content, const metadata::Snapshot& later);

/// Keeps only the segments that come before those of the view. kRefused if they cannot be put there.
Status keep_trimmed(metadata::Snapshot& content, const metadata::View& view);

/// The names of the retention settings that the oldest records of `content` seem to exceed, by their sizes and
/// timestamps.
std::set<std::string> exceeded_limits(const metadata::Snapshot& content, const metadata::View& view, bool in_place,
                                      std::int64_t now_ms);

std::uint64_t count_offsets(const metadata::Snapshot& content);
/// As count_offsets(), with those that have been trimmed.
std::uint64_t count_written(const metadata::Snapshot& content);
/// From here on, the partition's segments are as they were written.
std::uint64_t first_intact_offset(const metadata::Snapshot::Topic& partition);
/// Compaction may have removed records, so there may be fewer than offsets.
bool was_compacted(const metadata::Snapshot& content);
/// Neither a trim nor compaction has removed records between the two.
bool keeps_records_of(const metadata::Snapshot& later, const metadata::Snapshot& earlier);

}  // namespace walrus::backup
