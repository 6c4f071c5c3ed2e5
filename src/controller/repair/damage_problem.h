// What a damaged replica means for clients, and what an operator can do. Pure.
#pragma once

#include <optional>
#include <string>

#include "base/problems.h"
#include "metadata/state/partitions/segments.h"
#include "replication/segment_mending.h"

namespace walrus::controller {

struct DamageFacts {
  const metadata::SegmentInfo& segment;
  NodeId self;
  bool held_beside = false;       ///< another holder is up
  bool any_node_is_down = false;  ///< even a node that is no holder may have a replica from before the seal
  replication::OtherHolders others = replication::OtherHolders::kUnknown;
  std::optional<Offset> from;                   ///< where the damage begins; empty if it was found before the restart
  std::optional<replication::Mending> mending;  ///< empty until it has ended
  bool is_compact_only = false;                 ///< by the topic's cleanup.policy
  bool is_confirmed = false;                    ///< no other node can be expected to bring the missing records
};

/// "offsets 3 to 7 cannot be read, …". REQUIRES: some are missing.
std::string missing_offsets_text(const replication::Mending& mending, bool held_beside);

/// The returned problem does not name the partition; the caller adds it. Nothing if the damage affects no record.
std::optional<Problem> problem_of_damage(const DamageFacts& facts);

}  // namespace walrus::controller
