// Tells when a node that has started has all its replicas again, so that a rolling restart can take the next one.
//
// The node has caught up when no segment lacks a replica that it could store, and no leader has lately shown one of its
// replicas of an open segment to be behind. From then on it stays caught up: a later loss of another node must not make
// this one unready. Nor must another node's damage: a segment of which no intact replica is left does not count.
// Neither does one for which the node has no space. Node loop only.
#pragma once

#include "io/loop.h"
#include "node/node.h"

namespace walrus::server {

class CatchUp {
 public:
  /// `on_done` may run within the constructor. REQUIRES: the metadata has reached the node.
  CatchUp(io::Loop& loop, node::Node& node, io::Task on_done);

  bool done() const { return !next_check_.armed(); }

 private:
  void check();

  io::Loop& loop_;
  node::Node& node_;
  io::Task on_done_;
  io::TimePoint behind_at_;
  io::Timer next_check_;
};

}  // namespace walrus::server
