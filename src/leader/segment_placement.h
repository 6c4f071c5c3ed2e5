// Answers a leader's questions about the nodes of its open segment, and of the one that would follow it. It reads the
// newest view each time. Once the view shows another segment, this class reports no more reasons to roll. Loop thread
// only.
#pragma once

#include <span>

#include "leader/leader_context.h"
#include "replication/segment_leader.h"

namespace walrus::leader {

class SegmentPlacement {
 public:
  /// `context` and `leader` outlive this object.
  SegmentPlacement(const LeaderContext& context, PartitionId partition, const replication::SegmentLeader& leader)
      : context_(context), partition_(partition), leader_(leader) {}

  // See better_placement and must_hand_over in RollFacts. A better placement counts once the segment has been open for
  // `regrow_delay`.
  bool better_exists(io::Duration regrow_delay, std::span<const NodeId> restarting) const;
  bool must_hand_over() const;

  /// A roll would get rid of replicas that lag. `in_grace`: a node that is away is waited for.
  bool gains_without_slow_replicas(bool in_grace) const;

  /// As metadata::check_follower_space().
  Status check_follower_space() const;
  /// A roll would lead to disks with space, and may begin now. `own_is_full`: this node's disk has refused a batch.
  bool can_leave_full_disks(bool own_is_full) const;
  /// Whether the segment should be sealed because disks of its replicas are full. Trimming, compaction and eviction
  /// free only sealed segments. And a failover might have to copy much of the segment, to a follower that lags or to a
  /// spare, while an empty segment needs no copy. `bytes` is the segment's size.
  bool should_seal_on_full_disks(std::uint64_t bytes) const;

  /// The segment has failed or stalled, and RollBackoff lets it end now.
  bool may_end_after_failure() const;

 private:
  /// The partition in `view`; null if this leader's segment is not its last one.
  metadata::PartitionPtr partition_in(const metadata::View& view) const;
  /// A roll needs a quorum that has everything appended. With at most two replicas the quorum includes this node, whose
  /// disk may be full.
  bool can_drain_without_own_disk() const { return leader_.drained() || leader_.replicas() > 2; }

  const LeaderContext& context_;
  const PartitionId partition_;
  const replication::SegmentLeader& leader_;
  const io::TimePoint opened_ = context_.loop.now();
};

}  // namespace walrus::leader
