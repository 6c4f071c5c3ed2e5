// The part of a checkpoint's state that the restore of one topic needs. Pure; any thread.
#pragma once

#include <cstdint>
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
/// Continues each partition of `content` with the segments of a later checkpoint, unless there is a gap between them.
void continue_with(metadata::Snapshot& content, const metadata::Snapshot& later);

/// Keeps only the segments that come before those of the view. kRefused if they cannot be put there.
Status keep_trimmed(metadata::Snapshot& content, const metadata::View& view);

/// Whether the oldest records of `content` seem to be beyond their topic's retention, by their sizes and timestamps.
bool is_beyond_retention(const metadata::Snapshot& content, const metadata::View& view, bool in_place,
                         std::int64_t now_ms);

}  // namespace walrus::backup
