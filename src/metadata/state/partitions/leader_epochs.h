// Tells Kafka's consumers whether the records that they have read are still in the log
// (docs/internals/adr/0039-an-intact-epoch-has-no-end.md).
//
// A consumer asks where the leader epoch of its last record ends, and takes an end below its position for a truncation.
// So an epoch has an end only if a truncation has followed it: a restore, or a seal that may have dropped records.
// Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

class Draft;

/// The end of an epoch that no truncation has followed. No position is past it.
inline constexpr Offset kNoEpochEnd{INT64_MAX};

/// Errors: kOffsetOutOfRange for an epoch that has not begun; kUnavailable while the end of the log is being found.
Result<Offset> epoch_end(const View& view, const PartitionInfo& partition, SegmentId epoch);

/// Records that the log may have been longer than the base of its open segment.
void record_truncation(PartitionInfo& partition);
/// Called when the cluster reaches Feature::kTruncations. Nothing is known about earlier seals, so each counts as a
/// truncation.
void begin_recording_truncations(Draft& draft);

/// For a state that is older than what clients may have seen: all leader epochs that clients know end at `end`, and the
/// partition's next epochs are higher. With kNoEpochEnd, the old epochs end where the open segment is sealed.
void end_all_epochs(Snapshot::Topic& partition, Offset end, std::int64_t now_ms);

/// librdkafka ignores a leader whose epoch is lower than the one that it knows for that name, even with another topic
/// id. So a topic that is created again continues the epochs of the deleted one, all of which end at offset 0.
void remember_epochs(Draft& draft, const TopicInfo& deleted);
std::uint64_t first_epoch_of(const Draft& draft, std::string_view topic);

void write_former_topics(const Draft& draft, Snapshot& to);
void restore_former_topics(Draft& draft, const Snapshot& from);
void write_truncations(const PartitionInfo& from, Snapshot::Topic& to);
void restore_truncations(PartitionInfo& partition, const Snapshot::Topic& from);

}  // namespace walrus::metadata
