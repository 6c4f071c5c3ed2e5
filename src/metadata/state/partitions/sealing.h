// Chooses the node that finds the end of a segment whose leader is lost, and makes the command that names it. Pure
// functions of the view.
#pragma once

#include <optional>

#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// From this level on, CompleteSealAndOpen can say that its end is unconfirmed.
inline constexpr std::uint32_t kUnconfirmedSealLevel = 10;

/// From this metadata level on, a node that was no replica of a segment may be a holder at its seal.
inline constexpr std::uint32_t kSpareLevel = 6;

/// The node is up, with the disk that it had when the segment opened: it may lead the segment, or find its end.
bool can_work_on(const View& view, const SegmentInfo& segment, NodeId node);

/// The disk that the node had when the segment opened is lost permanently: replaced, or removed with its node.
bool disk_is_gone(const View& view, const SegmentInfo& segment, NodeId node);

/// Enough replicas have the disk that they had when the segment opened: its end is found once they are up.
bool end_can_be_found(const View& view, const SegmentInfo& segment);

/// All nodes are up that still have a disk with records of the segment: if its end is not found at once, damaged files
/// are the cause.
bool only_damage_can_hide_end(const View& view, const SegmentInfo& segment);

/// With an even number of replicas, those that are up may suffice to find the end of the segment, and be one too few
/// for a quorum. Then this node, which is no replica, can take a copy to complete it.
std::optional<NodeId> choose_spare(const View& view, const SegmentInfo& segment);

/// The node that should find the end of `segment`: the next replica that is up and is neither its leader nor its
/// current recoverer, if possible one that is not degraded. Without one, the leader, if the segment is being sealed or
/// the other replicas have lost their disks, or a spare can stand in for the only other one.
std::optional<NodeId> choose_recoverer(const View& view, const SegmentInfo& segment);

/// BeginSeal for the partition's last segment, which is open or being sealed.
Command begin_seal(const PartitionInfo& partition, NodeId recoverer);

/// The same for an operator who accepts the loss of records on lost disks or in damaged files, because the end cannot
/// be found otherwise.
Command begin_seal_losing_data(const View& view, const PartitionInfo& partition);

}  // namespace walrus::metadata
