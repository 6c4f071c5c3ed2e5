// Plans changes of the metadata from a view and the nodes that are alive. Pure: a function of its arguments.
#pragma once

#include <optional>
#include <vector>

#include "controller/liveness.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::controller {

/// Commands that mark nodes as up, degraded or down in the node table. `self`, the Raft leader that plans, counts as
/// alive. Removed nodes are not changed.
std::vector<metadata::Command> plan_node_states(const metadata::View& view, const Liveness& liveness, NodeId self,
                                                io::TimePoint now);

/// Commands for segments whose leader, or whose recoverer, is down or has lost its disk: each names a recoverer that is
/// up and has its disk. A recoverer that is cut off is replaced by one that is not. At most `max_commands` of them. A
/// segment with one replica waits for its node.
/// `settled`: an earlier view that needed no command; what has not changed since then is skipped.
std::vector<metadata::Command> plan_seals(const metadata::View& view, std::size_t max_commands,
                                          const metadata::View* settled = nullptr);

}  // namespace walrus::controller
