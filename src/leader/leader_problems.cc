#include "leader/leader_problems.h"

#include <fmt/core.h>

#include <algorithm>

#include "leader/partition_leader.h"
#include "metadata/state/nodes/health.h"

namespace walrus::leader {

namespace {

/// Its sound followers lag, too, since it cannot feed them.
bool is_slow(const metadata::View& view, NodeId id) {
  const metadata::NodeInfo* const node = view.find_node(id);
  return node != nullptr && metadata::slows_its_traffic(node->degradation);
}

}  // namespace

void report_problems(const PartitionLeader& leader, const metadata::View& view, Problems& problems) {
  using State = PartitionLeader::State;
  if (leader.state_ == State::kLeading && leader.reads().groups().holds_dead_letters()) {
    problems.add(ProblemKind::kDeadLettersHeld, leader.name_, "a group cannot move them to its dead-letter topic",
                 "It keeps trying. The log of this node names the group, the cause and the remedy.");
  }
  const replication::SegmentLeader& replicas = leader.leader_;
  const bool has_failed = replicas.ended() || !leader.segment_.status();
  const bool rolls_for_long =
      leader.state_ != State::kLeading && leader.context_.loop.now() - leader.leading_until_ >= kProblemAfter;
  const bool is_well = !leader.missing_records_ && !has_failed && !replicas.stalled() && !rolls_for_long &&
                       replicas.lagging().empty() && !replicas.replica_failed() && !leader.producers_.has_problem();
  if (is_well || leader.state_ == State::kRetired) return;
  const metadata::PartitionPtr partition = view.find_partition(leader.partition_);
  if (!partition || !metadata::is_available(view, *partition)) return;

  const auto unwritable = [&](std::string_view cause, std::string_view advice) {
    problems.add(ProblemKind::kUnwritable, leader.name_, cause, advice);
  };
  if (leader.missing_records_) {
    return unwritable("the only replica may have lost its newest records",
                      "If a segment's file is damaged and you have an intact copy, stop the node and put it back. "
                      "Otherwise go on without those records: `walrus-cli topic recover --lose-data`.");
  }
  if (has_failed) {
    return unwritable("a write to the leader's disk has failed",
                      "The partition goes on by itself, on another replica or when the disk works again.");
  }
  if (replicas.stalled()) {
    return unwritable("too few replicas respond to the leader",
                      "Check the other nodes, their disks, and the network between them.");
  }
  if (rolls_for_long) {
    return unwritable("the next segment is not opened",
                      "That takes a Raft leader and enough nodes that are up. The log of this node tells more.");
  }
  leader.producers_.report_problems(leader.name_, problems);
  if (replicas.replica_failed()) {
    problems.add(ProblemKind::kBadReplica, leader.name_, "a follower's replica of the open segment has failed",
                 "The next segment replaces it. The follower's log tells why it failed.");
  }
  if (!leader.context_.metadata.in_contact()) return;  // its followers lag since it is cut off
  if (is_slow(view, leader.context_.options.self)) return;
  // Under overload a sound replica falls behind for moments, until writers wait for it again.
  const bool is_recent = leader.context_.loop.now() - replicas.lagging_since() < kProblemAfter;
  const bool is_overloaded = leader.context_.options.node_overload->lasts(leader.context_.loop.now());
  if (is_recent && (is_overloaded || leader.context_.writes.queue_since())) return;
  const std::vector<NodeId> holders = replicas.holders();
  for (const NodeId node : replicas.lagging()) {
    if (!view.is_up(node) || std::ranges::count(holders, node) > 0) continue;
    problems.add(ProblemKind::kBadReplica, leader.name_, fmt::format("the replica on node {} lags", node),
                 "It catches up by itself, unless that node's disk is full, or its disk or link is too slow.");
  }
}

}  // namespace walrus::leader
