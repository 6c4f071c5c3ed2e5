// Finds out whether this node's link is much slower than those of the other nodes (docs/internals/adr/0079).
//
// A queue alone does not show that: this node may lead the only busy partition. So the link is slow only if it is full
// at less than half of the rate that most other nodes are known to reach. Sending and receiving are judged apart. Pure:
// time is an argument.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "controller/links/link_load.h"
#include "io/link_bytes.h"
#include "io/loop.h"

namespace walrus::controller {

/// As in peer::Heartbeat.
struct PaceReport {
  std::vector<NodeId> queued_for = {};
  io::LinkBytes proven_rate = {};  ///< the most in a second, with other nodes, since that direction was last full
  bool is_late = false;            ///< as in LinkLoad
};

class LinkPace {
 public:
  explicit LinkPace(NodeId self) : self_(self) {}

  void heard(NodeId node, PaceReport report, io::TimePoint now) { others_[node] = {std::move(report), now}; }
  /// Call once in each limits::kHeartbeatInterval. True while the link is slow.
  bool evaluate(const LinkLoad& load, io::TimePoint now);
  const PaceReport& report() const { return own_; }

 private:
  using Direction = std::uint64_t io::LinkBytes::*;
  struct Heard {
    PaceReport report;
    io::TimePoint at;
  };
  struct Counted {
    io::LinkTraffic traffic;
    io::TimePoint at;
  };

  bool is_slow(Direction direction, bool is_full);

  const NodeId self_;
  std::map<NodeId, Heard> others_;
  std::deque<Counted> counts_;  // of the last second
  PaceReport own_;
  std::optional<io::TimePoint> slow_since_;
};

}  // namespace walrus::controller
