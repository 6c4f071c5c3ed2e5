// Chooses the nodes of a segment. Pure functions of the node table, so that every node that applies a command gets the
// same result.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "base/result.h"
#include "metadata/state/nodes/racks.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// The nodes that may get a new segment, best first: those that are up, in the order of their ids, from the one after
/// `previous` round to `previous` itself. The nodes in `avoid` come last: they are used only when the others are too
/// few. Draining and degraded nodes are left out while there is any other; draining ones are preferred to degraded
/// ones.
std::vector<NodeId> placement_order(const Nodes& nodes, NodeId previous, std::span<const NodeId> avoid = {});

/// As placement_order(), but `leader` comes first if it is a candidate. The nodes after it follow, spread over racks.
std::vector<NodeId> placement_led_by(const Nodes& nodes, NodeId leader, std::span<const NodeId> avoid = {});

/// Among the nodes that are up and not draining, the node that leads the fewest segments; the lowest id wins a tie.
/// Nodes in `avoid` are left out, and so are degraded nodes while any other is left. 0 when there is no such node.
NodeId least_loaded(const Nodes& nodes, const SegmentsLed& led, std::span<const NodeId> avoid = {});

/// The leader of the next segment of a partition that keeps its leader: the current one, unless it is draining, not up,
/// degraded or in `avoid`, or leads too many segments: over 1.2 times the average, and at least 2 more than the node
/// that would replace it.
NodeId leader_to_keep(const Nodes& nodes, const SegmentsLed& led, NodeId current, std::span<const NodeId> avoid);

/// The leader of the next segment of a partition whose leader rotates: the node after the current leader, unless
/// another node leads at least 2 segments fewer.
NodeId next_rotating_leader(const Nodes& nodes, const SegmentsLed& led, NodeId current, std::span<const NodeId> avoid);

/// A segment does not open on fewer nodes than this: a majority of the replicas that are wanted, or of the voters that
/// can hold replicas if those are fewer. So acknowledged records survive the loss of one disk in every cluster that is
/// large enough. The rule does not make partitions wait longer than Raft does: with fewer voters up there is no Raft
/// leader.
std::size_t fewest_replicas(const Nodes& nodes, std::size_t wanted);

/// Candidates for the partition's next segment, the leader first.
std::vector<NodeId> next_candidates(const View& view, const PartitionInfo& partition, std::span<const NodeId> avoid);

/// Sorts the candidates after the leader: by rack, and then by their open replicas for each byte of disk. Among equals
/// the partition's `current` replicas stay. The nodes in `avoid` come last.
void order_followers(const View& view, std::vector<NodeId>& order, std::size_t wanted,
                     std::span<const NodeId> current = {}, std::span<const NodeId> avoid = {});
/// Appends the healthy draining nodes. They get the replicas for which no other node is left.
void add_draining_nodes(const View& view, std::vector<NodeId>& order);

/// The first `wanted` candidates. If they are too few for a segment, the draining and then the degraded nodes are
/// added. kUnavailable if they are still too few.
Result<std::vector<NodeId>> replicas_from(const Nodes& nodes, std::vector<NodeId> candidates, std::size_t wanted);

/// The segment cannot do without the node: no other node that is up holds it, or, before it is sealed, the other
/// replicas are too few to find its end.
bool needs(const View& view, const SegmentInfo& segment, NodeId node);

/// Records of the segment may be on no other disk than the node's, and not in the bucket.
bool is_lost_without(const View& view, const SegmentInfo& segment, NodeId node);

/// The number of segments that would have too few replicas without the node: fewer, on nodes that are up and not
/// draining, than their topics want, or than there are such nodes if that number is lower.
std::uint64_t thin_without(const View& view, NodeId node);

/// The sealed segment has at least as many holders that are up and not draining as its topic wants.
bool enough_holders(const View& view, const PartitionInfo& partition, const SegmentInfo& segment);

/// A node other than `node` holds the sealed segment and is up.
bool held_beside(const View& view, const SegmentInfo& segment, NodeId node);

/// A new segment of the partition would have better nodes than the open one: more that are up (as far as wanted), no
/// more than wanted, more racks, fewer that are draining, or none that was removed or has lost its disk. False while
/// too few nodes are up for a new segment. Replicas on the nodes in `restarting` count as healthy.
bool better_placement_exists(const View& view, const PartitionInfo& partition, std::span<const NodeId> restarting = {});

/// The leader of the partition's open segment is degraded, and a healthy node would lead the next one.
bool must_hand_over(const View& view, const PartitionInfo& partition);
/// True if must_hand_over() is true for some partition that `node` leads.
bool leads_what_others_can(const View& view, NodeId node);

/// The replicas in `slow` lag too far on the partition's open segment. True when a new segment would do better: its
/// leader is not slow while the present one is, or at least one of the slow nodes is left out.
bool can_avoid_slow_replicas(const View& view, const PartitionInfo& partition, std::span<const NodeId> slow);

}  // namespace walrus::metadata
