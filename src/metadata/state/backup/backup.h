// What the cluster knows of its bucket (docs/internals/paths/backup.md). Pure; an immutable part of a view.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

class ClusterState;

struct Backup {
  BackupState state;

  // These two fields belong to the checkpoint in flight. Snapshots lack them, and no command depends on them.
  std::shared_ptr<const ClusterState> frozen;  ///< the state when the checkpoint began
  std::vector<PartitionPtr> replaced;          ///< partitions as they were before each SwapCleaned since then
};

/// What the node, with its present disk, has reported; empty if nothing.
const NodeBucket& bucket_of_node(const View& view, NodeId node);
/// The node is up, and has lately found the cluster's timeline in its bucket.
bool reaches_bucket(const View& view, NodeId node);
/// All nodes that are up reach the bucket, and the cluster may write there.
bool bucket_is_usable(const View& view);
/// All nodes that are up have this --bucket.
bool all_nodes_name(const View& view, const std::string& location);
/// The node that does the cluster's work with the bucket; none if no node is up.
NodeId lowest_node_up(const View& view);
/// Some node that is up has a --bucket.
bool has_bucket(const View& view);
/// What hinders the backup, for people; empty when nothing does.
std::string bucket_error(const View& view);

/// The cuts of the checkpoint in flight, by partition and by the epoch of the leader that reported each.
using Cuts = std::map<std::pair<PartitionId, Epoch>, Offset>;
Cuts cuts_of(const View& view);

/// The checkpoint in flight needs a segment before `end` that is not uploaded yet, so the cleaner should not replace
/// that segment.
bool checkpoint_awaits(const View& view, const PartitionInfo& partition, Offset end);

}  // namespace walrus::metadata
