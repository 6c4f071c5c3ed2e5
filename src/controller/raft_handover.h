// Says when the Raft leader should hand over to a voter that reaches more nodes. The nodes that a leader does not reach
// count as down, although the others may reach them. Pure: time is an argument.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "controller/liveness.h"
#include "metadata/state/view.h"

namespace walrus::controller {

class RaftHandover {
 public:
  /// To be called with each heartbeat of the leader `self`. Gives the next leader, if there is a better one.
  std::optional<NodeId> next_leader(const metadata::View& view, const Liveness& liveness, NodeId self,
                                    io::TimePoint now);

 private:
  std::size_t reached_ = SIZE_MAX;             // a link that a new leader lacks counts as just lost
  std::optional<io::TimePoint> lost_at_;       // when the leader last lost a link
  std::optional<io::TimePoint> better_since_;  // while a voter reaches more
};

}  // namespace walrus::controller
