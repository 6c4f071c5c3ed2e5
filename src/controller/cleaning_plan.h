// Decides which partitions of compacted topics are cleaned, how far, and by which node (docs/internals/adr/0030). Pure.
//
// A pass is due when the dirty part has its share of the bytes, when it is older than the maximum lag, when tombstones
// have expired, or when the last pass ended early. The dirtiest partitions come first. Ages are counted by
// passed_time.h, so neither a wrong clock nor a wrong timestamp removes anything too early.
#pragma once

#include <vector>

#include "controller/deletion/passed_time.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::controller {

/// A BeginCleaning for each pass that is due, while a node has fewer than limits::kMaxAssignedPasses. An EndCleaning
/// for each pass whose cleaner is down or degraded.
std::vector<metadata::Command> plan_cleaning(const metadata::View& view, const PassedTime& time);

}  // namespace walrus::controller
