// Decides which sealed segments retention removes from the front of partitions. Pure.
//
// A segment is removed, with all before it, when any retention limit of its topic is reached: it was sealed longer ago
// than retention_ms, or the later sealed segments hold retention_bytes, or retention_records, without it. The open
// segment is not counted, so that retention never removes too much. Leaders roll a segment early where a limit is near
// (leader/partition_leader.h), so that little more is kept than configured.
//
// The nodes count themselves how long ago a segment was sealed (passed_time.h). So neither a wrong system clock nor the
// timestamps of records remove anything, except in the backlog of a mirror (metadata/state/partitions/backlog.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/problems.h"
#include "controller/deletion/passed_time.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::controller {

/// After a forced promotion, neither retention nor compaction deletes by configs that may be outdated. They wait until
/// somebody sets a config, for an hour at most, and not while a disk is full.
bool awaits_confirmed_configs(const metadata::View& view, const metadata::TopicInfo& topic, const PassedTime& time);

/// Reports the partitions that wait so, and that `leader` leads.
void report_unconfirmed_configs(const metadata::View& view, NodeId leader, const PassedTime& time, Problems& problems);

/// A TrimTopic, if the partition keeps too much.
std::optional<metadata::Command> plan_trim(const metadata::View& view, const metadata::PartitionInfo& partition,
                                           const PassedTime& time);

/// For the log: which offsets the trim deletes. Empty if it deletes no records.
std::string trim_text(const metadata::PartitionInfo& partition, const metadata::TrimTopic& trim);

/// A deletion, or records from before a change of the settings, wait for a checkpoint that nobody has requested. Later
/// records wait for the regular checkpoints.
bool needs_checkpoint_request(const metadata::View& view, const metadata::PartitionInfo& partition,
                              const PassedTime& time);

/// A DeleteTopic, if this is partition 0 of a topic whose deletion has waited for a checkpoint long enough.
std::optional<metadata::Command> plan_deletion(const metadata::View& view, const metadata::PartitionInfo& partition);

/// A segment with records from the future, in a partition with retention by time.
struct FutureSegment {
  std::string partition;
  SegmentId segment;
  std::int64_t ahead_ms = 0;
};
/// The partition's newest sealed segment, if it has records at least a minute ahead of `now_ms`, which is
/// Loop::wall_ms().
std::optional<FutureSegment> find_future(const metadata::PartitionInfo& partition, std::int64_t now_ms);

}  // namespace walrus::controller
