// Injects a list of faults into a simulated cluster, and undoes each fault when its time is over.
//
// Happy path: run_for() lets the world run and does what is due, between two tasks of the run, never inside one. heal()
// ends everything that is still wrong.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "tests/sim/fault_plan.h"
#include "tests/sim/intact_copies.h"
#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

class Nemesis {
 public:
  /// `tell` hears of each fault when it comes. Times in the list count from now on.
  Nemesis(SimCluster& cluster, const std::vector<Fault>& faults, std::function<void(const std::string&)> tell);

  void run_for(io::Duration duration);
  void heal();

  /// Must be called for every message that is sent, since ambushes wait for messages.
  void on_sent(const io::SimSent& sent);

  std::uint64_t done() const { return done_; }
  const IntactCopies& copies() const { return copies_; }
  bool wiped() const { return wiped_; }
  bool rotted() const { return rotted_; }

 private:
  void later(io::Duration delay, std::function<void()> action);
  void begin(const Fault& fault);
  void harm_node(FaultKind kind, NodeId node, const Fault& fault);
  void harm_link(const Fault& fault);
  void harm_disk(const Fault& fault);
  void fail_operations(const Fault& fault);
  bool can_spare(NodeId node) const { return cluster_.can_spare(node) && copies_.can_spare(node); }
  void wipe(NodeId node, io::Duration lasts);
  void damage_file(const Fault& fault);
  void damage_segment(const Fault& fault);
  void lose_writes(const Fault& fault);
  void power_cut(NodeId node, std::uint64_t choice);
  void isolate(NodeId node, io::Duration lasts);
  void cut(NodeId from, NodeId to, io::Duration lasts);
  void stop_cleanly(NodeId node, io::Duration lasts);
  void await_stop(NodeId node, io::Duration lasts);
  void start_again(NodeId node);

  struct Armed {
    Fault fault;
    Ambush ambush;
  };
  struct Sprung {
    Armed armed;
    NodeId victim;
  };

  SimCluster& cluster_;
  IntactCopies copies_{cluster_};
  std::function<void(const std::string&)> tell_;
  std::multimap<io::TimePoint, std::function<void()>> due_;
  std::vector<Armed> armed_;
  std::vector<Sprung> sprung_;
  std::set<NodeId> poisoned_;  // nodes whose logs refuse writes until a restart
  std::uint64_t done_ = 0;
  std::uint64_t fences_ = 0;  // sent so far
  bool wiped_ = false;
  bool rotted_ = false;
};

}  // namespace walrus::sim
