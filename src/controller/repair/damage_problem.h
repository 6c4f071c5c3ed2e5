// What a damaged replica means for clients, and what an operator can do. Pure.
#pragma once

#include <optional>

#include "base/problems.h"
#include "metadata/state/partitions/segments.h"
#include "replication/holder_check.h"

namespace walrus::controller {

struct DamageFacts {
  const metadata::SegmentInfo& segment;
  NodeId self;
  bool held_beside = false;       ///< another holder is up
  bool any_node_is_down = false;  ///< also one that is no holder may have a replica, from before the seal
  replication::OtherHolders others = replication::OtherHolders::kUnknown;
  std::optional<Offset> from;  ///< nothing: the damage was found before the restart
};

/// Without its partition.
Problem problem_of_damage(const DamageFacts& facts);

}  // namespace walrus::controller
