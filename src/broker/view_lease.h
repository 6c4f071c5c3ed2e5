// Knows how long ago this shard's view of the metadata was surely current. Readers of compacted topics need that: a
// node that was cut off still lists records whose tombstones the others have removed since (K3).
//
// A barrier renews the lease. Only reads ask for a barrier, so an idle cluster commits nothing. Loop thread only.
#pragma once

#include <optional>

#include "io/callback_guard.h"
#include "metadata/metadata_client.h"

namespace walrus::broker {

class ViewLease {
 public:
  ViewLease(io::Loop& loop, metadata::MetadataClient& metadata) : loop_(loop), metadata_(metadata) {}

  /// The topic may be read from the present view. A lease that is half over is renewed in the background.
  bool covers(const metadata::TopicInfo& topic) { return !topic.options.compacted || is_recent_for(topic); }
  /// Fails with kUnavailable without a Raft majority. `done` does not run after this object is destroyed.
  void renew(io::Done done);

 private:
  bool is_recent_for(const metadata::TopicInfo& topic);

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  std::optional<io::TimePoint> current_at_;
  bool renewing_early_ = false;
  io::CallbackGuard guard_;
};

}  // namespace walrus::broker
