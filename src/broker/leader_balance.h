// Evens out how many partitions the nodes lead, after a node has joined or come back, or a leader was lost.
//
// At other times the load is left to the rolls of full segments: leaders that take turns are uneven for moments, which
// is no reason to seal (R1). Each shard has an object of its own; all come to the same list of partitions, and each
// moves its part. Loop thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "io/loop.h"
#include "metadata/state/view.h"

namespace walrus::broker {

class LeaderBalance {
 public:
  struct Moves {
    std::vector<metadata::PartitionPtr> partitions;  ///< some of the partitions that this node leads beyond its share
    std::vector<NodeId> avoid;                       ///< nodes that have their share, this one among them
  };

  explicit LeaderBalance(NodeId self) : self_(self) {}

  void on_view(const metadata::View& before, const metadata::View& now, io::TimePoint time);
  /// True while moves() should be called often.
  bool in_flight() const { return cause_.has_value(); }
  /// No moves while this node leads at most 1.2 times the average, or at most one partition more than the node that
  /// leads the fewest.
  Moves moves(const metadata::View& view, io::TimePoint time);

 private:
  struct Cause {
    metadata::Version version = 0;
    io::TimePoint settled_at;  // until then other rolls with this cause may change the load
  };

  /// Fills `moves.partitions`.
  void choose(const metadata::View& view, std::uint64_t too_many, Moves& moves);

  const NodeId self_;
  std::size_t first_stripe_ = 0;  // stripe where the last choice began; used while many must move
  io::TimePoint next_choice_;     // earliest next choose(), after one that found nothing to move
  bool even_ = false;             // moves() has found nothing to move, and nothing has changed since
  std::optional<Cause> cause_;    // the last event that calls for balancing; kept until the load is even
};

}  // namespace walrus::broker
