// Says for which segments this node's replicas may have lost their last records at its restart, and whether a failover
// of such a segment waits (docs/internals/adr/0059). Loop thread of the shard.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "io/loop.h"
#include "metadata/metadata_client.h"
#include "replication/replica_table.h"

namespace walrus::controller {

/// What a leader says after this node's restart: for these of its partitions, this node's replica may be the only other
/// one with some record. For all others, it does not matter what this node has forgotten.
struct UnderReplicated {
  metadata::Version version = 0;  ///< nothing is said of segments with a later epoch
  std::set<PartitionId> partitions = {};
};

class RestartWait {
 public:
  /// `limit` counts from now. The references outlive the object.
  RestartWait(io::Loop& loop, metadata::MetadataClient& metadata, io::Duration limit, bool weaker_fsync);

  /// To be called with each view.
  void observe(const metadata::View& view);
  void note(NodeId leader, UnderReplicated reply) { replies_[leader] = std::move(reply); }
  /// The returned callbacks refer to this object.
  replication::ReplicaTable::RestartRules rules() const;

 private:
  bool follows_restart(storage::SegmentKey key) const;
  bool may_have_cut_records(storage::SegmentKey key) const;

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  const io::TimePoint until_;
  const bool weaker_fsync_;
  metadata::Version first_version_ = 0;
  io::TimePoint first_view_at_{};
  std::map<NodeId, UnderReplicated> replies_;  // by leader
};

}  // namespace walrus::controller
