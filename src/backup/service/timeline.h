// Begins the timelines of a running cluster, and watches what other clusters do with them.
//
// Failure: nothing has changed but for a marker and holds, which the next attempt with the same `timeline` writes
// again. Loop thread only.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "backup/format/layout.h"
#include "backup/service/context.h"

namespace walrus::backup {

/// Begins `timeline` in a bucket that the cluster has not used so far. It does not wait for the segments that no node
/// holds: their objects may never come, and the other records need a backup.
io::Flow<Status> begin_timeline(const Context& context, Timeline timeline);

/// Leaves `fork.left()` to its other writer, with a hold on what this cluster still needs of it.
io::Flow<Status> fork_timeline(const Context& context, Timeline timeline, metadata::Fork fork);

/// The ancestors of the timelines whose markers have been read.
using Ancestries = std::map<Timeline, std::vector<Timeline>>;
/// Tells the cluster about the holds on its timeline, about the timelines that descend from it or are unrelated to it,
/// and when the timeline that the cluster has left is gone.
io::Flow<Status> report_others(const Context& context, Ancestries& known);

}  // namespace walrus::backup
