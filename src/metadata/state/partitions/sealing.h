// Chooses the node that finds the end of a segment whose leader is lost, and makes the command that names it. Pure
// functions of the view.
#pragma once

#include <optional>

#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// The node is up, with the disk that it had when the segment opened: it may lead the segment, or find its end.
bool can_work_on(const View& view, const SegmentInfo& segment, NodeId node);

/// The disk that the node had when the segment opened is lost permanently: replaced, or removed with its node.
bool disk_is_gone(const View& view, const SegmentInfo& segment, NodeId node);

/// Enough replicas have the disk that they had when the segment opened: the segment's end can be found once they are
/// up.
bool end_can_be_found(const View& view, const SegmentInfo& segment);

/// All nodes that still have a disk with records of the segment are up. So if its end is not found at once, damaged
/// files are the cause.
bool only_damage_can_hide_end(const View& view, const SegmentInfo& segment);

/// With an even number of replicas, the replicas that are up may suffice to find the end of the segment, but be one
/// short of a quorum. Returns a spare: a node that is no replica, and can take a copy to complete the quorum.
std::optional<NodeId> choose_spare(const View& view, const SegmentInfo& segment);

/// The node that should find the end of `segment`: the next replica that is up and is neither its leader nor its
/// current recoverer, if possible one that is not degraded. If there is no such replica, the leader is chosen, provided
/// that the segment is being sealed, the other replicas have lost their disks, or a spare can stand in for the only
/// other replica.
std::optional<NodeId> choose_recoverer(const View& view, const SegmentInfo& segment);

/// BeginSeal for the partition's last segment, which is open or being sealed.
Command begin_seal(const PartitionInfo& partition, NodeId recoverer);

/// As begin_seal(), for an operator who accepts the loss of records on lost disks or in damaged files, because the end
/// cannot be found otherwise.
Command begin_seal_losing_data(const View& view, const PartitionInfo& partition);

}  // namespace walrus::metadata
