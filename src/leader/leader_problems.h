// What the leader of a partition knows to be wrong with it. Loop thread only.
#pragma once

#include "base/problems.h"
#include "metadata/state/view.h"

namespace walrus::leader {

class PartitionLeader;

/// Leaves out what every node can tell from `view` (metadata::PartitionHealth), and a segment that is being sealed.
void report_problems(const PartitionLeader& leader, const metadata::View& view, Problems& problems);

}  // namespace walrus::leader
