// The health of nodes and partitions, as far as the metadata shows. Pure.
#pragma once

#include <cstdint>
#include <set>

#include "base/problems.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// Nothing that `from` sends is likely to reach `to`: either `to` is down, or both are cut off and other nodes take
/// over.
bool out_of_reach(const View& view, NodeId from, NodeId to);

/// The fewest replicas that any segment of the partition has on nodes that are up.
std::uint32_t replicas_up(const View& view, const PartitionInfo& partition);

/// The number of replicas that the topic wants, capped by the number of nodes in the cluster.
std::uint32_t expected_replicas(const View& view, const TopicInfo& topic);
/// Enough replicas of the open segment are up to write to it.
bool is_available(const View& view, const PartitionInfo& partition);

/// Counts of partitions; `groups_behind` counts groups.
struct PartitionHealth {
  NodeId self = {};                    ///< the node whose partitions `led` counts
  Problems problems = {};              ///< the same on every node with this view
  PartitionCount led = {};             ///< partitions that `self` leads and that are not unavailable
  std::uint64_t unavailable = 0;       ///< too few replicas are up, or have space, to write to them
  std::uint64_t under_replicated = 0;  ///< with fewer replicas of a segment on nodes that are up than the topic wants
  std::uint64_t groups_behind = 0;     ///< groups that have not reached the newest segment
  std::uint64_t missing_bytes = 0;     ///< bytes that repair must copy to give sealed segments all replicas
  std::uint64_t backlog_bytes = 0;     ///< bytes of sealed segments that the bucket does not have yet
  std::uint64_t remote_bytes = 0;      ///< bytes that only the bucket has

  /// `unreachable` is for a node that knows no Raft leader: nobody can mark these nodes as down then, and no other node
  /// can take over what they lead.
  void add(const View& view, const PartitionInfo& partition, const std::set<NodeId>& unreachable);
};

/// Scans every segment of the cluster.
PartitionHealth judge_topics(const View& view, NodeId self = {}, const std::set<NodeId>& unreachable = {});

/// Counts the segments that have no replica on `node`, and fewer replicas than the nodes that are up could give them.
/// Segments in a failover do not count: a failover that is stuck waits for other nodes.
std::uint64_t count_lacking_replicas(const View& view, NodeId node);

}  // namespace walrus::metadata
