// Decides which segments leave the nodes because the bucket has them. Pure.
//
// What a new leader reads before it accepts writes stays, so that no write waits for the bucket: the segments of
// unfinished transactions, and the producer window for as long as producers retry.
#pragma once

#include <vector>

#include "controller/deletion/passed_time.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::controller {

/// By local.retention.ms and local.retention.bytes.
std::vector<metadata::Command> plan_evictions(const metadata::View& view, const PassedTime& time);

/// The oldest segments on the node's disk, until they add up to `bytes`.
std::vector<metadata::Command> plan_evictions_from(NodeId node, std::uint64_t bytes, const metadata::View& view,
                                                   const PassedTime& time);

}  // namespace walrus::controller
