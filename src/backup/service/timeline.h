// Begins the timelines of a running cluster, and watches what other clusters do with them.
//
// Failure: nothing has changed but for a marker and holds, which the next attempt with the same `timeline` writes
// again. Loop thread only.
#pragma once

#include <string>

#include "backup/format/layout.h"
#include "backup/service/context.h"

namespace walrus::backup {

/// In a bucket that the cluster has not used so far. Segments that no node holds must be there already, in the timeline
/// that they have.
io::Flow<Status> begin_timeline(const Context& context, Timeline timeline);

/// Leaves `fork.left()` to its other writer, with a hold on what this cluster still needs of it.
io::Flow<Status> fork_timeline(const Context& context, Timeline timeline, metadata::Fork fork);

/// Tells the cluster of the holds on its timeline, and when the timeline that it has left is gone.
io::Flow<Status> report_others(const Context& context);

}  // namespace walrus::backup
