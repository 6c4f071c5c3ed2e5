// How far a partition has followed a change of its topic's number of replicas (docs/internals/adr/0052). Pure.
//
// The metadata has no record of a reassignment. A reassignment counts as in progress while a segment that is older than
// the topic's last change has too few or too many replicas. Later segments were opened with the new number, so what
// they lack is due to a failure, and is reported as under-replication only.
#pragma once

#include <optional>

#include "kafka_protocol/reassignments.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

/// Describes the oldest segment whose reassignment is in progress; empty if there is none. A replica for which no node
/// is up gets a placeholder.
std::optional<ListPartitionReassignmentsResponse::Partition> find_reassignment(
    const metadata::View& view, const metadata::PartitionInfo& partition);

}  // namespace walrus::kafka
