// Tells when a node that has started has all its replicas again, so that a rolling restart can take the next one.
//
// That is so when no segment lacks a replica that this node could hold, and no leader has lately shown one of its
// replicas of an open segment to be behind. From then on it stays so: a later loss of another node must not make this
// one unready. Node loop only.
#pragma once

#include <atomic>

#include "io/loop.h"
#include "metadata/metadata_client.h"

namespace walrus::server {

class CatchUp {
 public:
  /// The shards set `behind`. `on_done` may run within the constructor. REQUIRES: the metadata has reached this node.
  CatchUp(io::Loop& loop, metadata::MetadataClient& metadata, NodeId self, std::atomic<bool>& behind, io::Task on_done);

  bool done() const { return !next_check_.armed(); }

 private:
  void check();

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  const NodeId self_;
  std::atomic<bool>& behind_;
  io::Task on_done_;
  io::TimePoint behind_at_;
  io::Timer next_check_;
};

}  // namespace walrus::server
