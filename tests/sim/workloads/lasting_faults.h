// Picks a majority of the nodes, the core, whose links stay sound. All other nodes get faults that last until heal().
#pragma once

#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>

#include "io/flow.h"
#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

class LastingFaults {
 public:
  /// Begins the faults. `on_killed` hears of each process that is killed.
  LastingFaults(SimCluster& cluster, std::function<void(NodeId)> on_killed);

  bool is_in_core(NodeId node) const { return core_.contains(node); }
  const std::string& description() const { return description_; }
  /// Kills and starts the processes that are due. To be called between two tasks of the run.
  void tick();
  void heal();

 private:
  void harm_link(NodeId node, NodeId other, std::uint64_t kind);
  io::Flow<> flap(NodeId node, NodeId other, io::Duration period);

  SimCluster& cluster_;
  const std::function<void(NodeId)> on_killed_;
  std::set<NodeId> core_;
  std::map<NodeId, io::TimePoint> crashing_;  // when each is next killed or started
  std::string description_;
  std::list<io::RunningFlow> flows_;
};

}  // namespace walrus::sim
