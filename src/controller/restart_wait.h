// Says for which segments this node's replicas may have lost their last records at its restart, and for whom a failover
// of such a segment waits (docs/internals/adr/0059). Loop thread of the shard.
#pragma once

#include <vector>

#include "io/loop.h"
#include "metadata/metadata_client.h"
#include "replication/replica_table.h"

namespace walrus::controller {

struct RestartWaitOptions {
  io::Duration limit{0};                 ///< from the start of the process
  std::vector<NodeId> down_before = {};  ///< by this node's metadata before the start; they are not awaited
};

class RestartWait {
 public:
  /// The references outlive the object.
  RestartWait(io::Loop& loop, metadata::MetadataClient& metadata, RestartWaitOptions options, bool weaker_fsync);

  /// To be called with each view.
  void observe(const metadata::View& view);
  /// They refer to this object.
  replication::ReplicaTable::RestartRules rules() const;

 private:
  bool follows_restart(storage::SegmentKey key) const;
  std::vector<NodeId> awaited(storage::SegmentKey key) const;
  bool may_have_cut_records(storage::SegmentKey key) const;

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  const std::vector<NodeId> down_before_;
  const io::TimePoint until_;
  const bool weaker_fsync_;
  metadata::Version first_version_ = 0;
  io::TimePoint first_view_at_{};
};

}  // namespace walrus::controller
