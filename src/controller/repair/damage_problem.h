// What a damaged replica means for clients, and what an operator can do: the texts for health and for the log.
#pragma once

#include <optional>
#include <string_view>

#include "base/problems.h"
#include "metadata/state/partitions/segments.h"
#include "metadata/state/view.h"
#include "replication/segment_mending.h"

namespace walrus::controller {

struct DamageFacts {
  const metadata::PartitionInfo& partition;
  const metadata::SegmentInfo& segment;
  NodeId self;
  bool held_beside = false;       ///< another holder is up
  bool any_node_is_down = false;  ///< even a node that is no holder may have a replica from before the seal
  replication::OtherHolders others = replication::OtherHolders::kUnknown;
  std::optional<Offset> from;                   ///< where the damage begins; empty if it was found before the restart
  std::optional<replication::Mending> mending;  ///< empty until it has ended
  bool is_confirmed = false;                    ///< no other node can be expected to bring the missing records
};

void log_damage(std::string_view partition, SegmentId segment, const Error& error, bool held_beside);
/// Logs a wrong file and the offsets that no replica has, if the mending has found any.
void log_mending(std::string_view partition, const replication::HolderCheck& check, const replication::Mending& mended);

/// The returned problem does not name the partition; the caller adds it. Nothing if the damage affects no record.
std::optional<Problem> problem_of_damage(const DamageFacts& facts);

}  // namespace walrus::controller
