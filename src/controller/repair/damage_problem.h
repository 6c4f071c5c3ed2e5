// What a damaged replica means for clients, and what an operator can do. Pure.
#pragma once

#include "base/problems.h"
#include "metadata/state/partitions/segments.h"
#include "replication/holder_check.h"

namespace walrus::controller {

struct DamageFacts {
  const metadata::SegmentInfo& segment;
  NodeId self;
  bool held_beside = false;  ///< another holder is up
  bool all_holders_up = false;
  replication::OtherHolders others = replication::OtherHolders::kUnknown;
  Offset from;
};

/// Without its partition.
Problem problem_of_damage(const DamageFacts& facts);

}  // namespace walrus::controller
