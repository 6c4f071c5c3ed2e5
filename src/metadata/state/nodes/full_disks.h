// What is refused while the node table shows full disks (docs/internals/adr/0023). Pure; any thread.
#pragma once

#include <span>
#include <string_view>

#include "base/result.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

inline constexpr std::string_view kFullDiskAdvice =
    "Trim or delete a topic, lower its retention_ms, or enlarge the disks. Only more space helps a full "
    "--wal-dir. Writes resume by themselves.";

bool any_disk_is_full(const View& view);

/// kDiskFull, naming the full nodes, when the open segment lacks a quorum of replicas that are up and have space. The
/// segment's leader counts as having space: it checks its own disk.
Status check_follower_space(const View& view, const PartitionInfo& partition);

/// The leader and a quorum of the partition's next segment would have space. The nodes in `full` have none, whatever
/// the node table says.
bool next_segment_has_space(const View& view, const PartitionInfo& partition, std::span<const NodeId> full);

/// kDiskFull, naming the full nodes, when no majority of the voters has space: the metadata must not grow then.
Status check_voter_space(const View& view);

}  // namespace walrus::metadata
