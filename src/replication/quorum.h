// Computes the high watermark from the durable ends of the replicas. Pure; any thread.
#pragma once

#include <cstddef>
#include <vector>

#include "base/ids.h"

namespace walrus::replication {

/// The ack quorum of a replica set: a majority.
constexpr std::size_t ack_quorum(std::size_t replicas) { return replicas / 2 + 1; }

class Quorum {
 public:
  /// All replicas start durable up to `base`.
  Quorum(std::size_t replicas, Offset base);

  /// Replica number `replica` is durable up to `end`. A lower end than before changes nothing: the response came late.
  void advance(std::size_t replica, Offset end);

  /// From the next advance() on, the quorum size Q is at least `min_replicas`, but at most the number of replicas.
  void require(std::size_t min_replicas);

  /// The Q-th largest durable end: all records below it are durable on a quorum.
  Offset high_watermark() const { return high_watermark_; }
  std::size_t size() const { return quorum_; }
  Offset durable_end(std::size_t replica) const { return durable_ends_[replica]; }

 private:
  std::vector<Offset> durable_ends_;
  std::size_t quorum_;
  Offset high_watermark_;
};

}  // namespace walrus::replication
