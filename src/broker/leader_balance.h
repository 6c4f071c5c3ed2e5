// Executes metadata/state/nodes/leader_plan.h, after a node has joined or come back, or a leader was lost.
//
// At other times the load is left to the rolls of full segments: leaders that take turns are uneven for moments, which
// is no reason to seal (R1). Each shard has an object of its own; all come to the same list of partitions, and each
// moves its part. Loop thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "io/loop.h"
#include "metadata/state/nodes/leader_plan.h"

namespace walrus::broker {

class LeaderBalance {
 public:
  explicit LeaderBalance(NodeId self) : self_(self) {}

  void on_view(const metadata::View& before, const metadata::View& now, io::TimePoint time);
  /// True while moves() should be called often.
  bool in_flight() const { return cause_.has_value(); }
  /// The next moves of partitions that this node leads.
  std::vector<metadata::LeaderMove> moves(const metadata::View& view, io::TimePoint time);

 private:
  struct Cause {
    metadata::Version version = 0;
    io::TimePoint settled_at;  // until then other rolls with this cause may change the load
  };

  const NodeId self_;
  std::vector<metadata::LeaderMove> planned_;  // this node's part of the last plan
  io::TimePoint next_plan_;                    // a plan reads every partition
  bool even_ = false;                          // the last plan was empty, and nothing has changed since
  std::optional<Cause> cause_;                 // the last event that calls for balancing; kept until the load is even
};

}  // namespace walrus::broker
