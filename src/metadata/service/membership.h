// How the members of the Raft group follow the node table, one step at a time. Pure.
//
// Every node of the table that is not removed becomes a member: at first a non-voting member, which only gets the log.
// Once it has caught up it becomes a voter, if there are fewer than limits::kMaxVoters voters. A member whose node was
// removed (or replaced by one with another disk) leaves, once a majority of the voters that stay responds.
//
// With three racks or more, the voters are chosen so that any one rack may fail, even if fewer nodes vote then.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "metadata/state/view.h"
#include "raft/entry.h"

namespace walrus::metadata {

/// The most entries that a non-voting member may lack when it is made a voter.
inline constexpr std::uint64_t kPromotionLag = 256;

struct MembershipStep {
  enum class Kind {
    kNothing,
    kChange,    ///< to `members`
    kHandOver,  ///< the leader must leave the group: another voter has to lead first
  };
  Kind kind = Kind::kNothing;
  raft::Members members;
};

/// `caught_up`: the member responds, and lacks at most kPromotionLag entries.
MembershipStep next_membership_step(const raft::Members& members, const std::map<NodeId, NodeInfo>& nodes,
                                    RaftId leader, const std::function<bool(RaftId)>& caught_up);

/// The maximum replicas of a new topic while nodes that are up wait to become voters: the number of voters. A topic on
/// three disks would be lost with one disk if only that disk had the metadata. Empty when no node waits.
std::optional<std::size_t> max_replicas_while_growing(const std::map<NodeId, NodeInfo>& nodes);

}  // namespace walrus::metadata
