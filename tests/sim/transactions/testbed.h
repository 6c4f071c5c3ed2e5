// Watches the transactions of a simulated cluster: what random runs (workloads/) and the stories have in common.
#pragma once

#include <set>
#include <string>

#include "tests/sim/invariants.h"
#include "tests/sim/transactions/producer.h"
#include "tests/sim/transactions/reader.h"

namespace walrus::sim {

class Testbed {
 public:
  Testbed(SimCluster& watched, Invariants& its_invariants) : cluster(watched), invariants(its_invariants) {}

  /// Creates kInputTopic. REQUIRES: the cluster is formed.
  bool start();
  /// With one partition.
  void create_topic(const std::string& name, bool compacted, std::int16_t replicas = -1);
  /// Runs the cluster until the flow ends or a violation is found. A flow that takes minutes is a violation of L4.
  void await(io::Flow<> flow, std::string_view what = "a request");
  template <class T>
  T await(io::Flow<T> flow) {
    T result{};
    await(store(std::move(flow), result));
    return result;
  }
  /// Runs the cluster as await() does, until the condition is true. The condition is checked now and then.
  void until(std::function<bool()> condition, std::string_view what);
  /// Waits until all transactions are finished, then reads all topics and offsets. REQUIRES: all faults are healed.
  void check();
  /// The first violation; empty when there was none.
  const std::string& violation() const {
    return invariants.violation().empty() ? ledger.violation() : invariants.violation();
  }

  metadata::PartitionPtr partition(std::string_view topic) const {
    return cluster.newest_view()->find_partition(topic);
  }
  /// Some of the topic's aborted ranges are stored in markers.
  bool has_abort_tree(std::string_view topic) const;
  io::Flow<> sleep(io::Duration time) { return io::delay(cluster.world().environment(), time); }

  SimCluster& cluster;
  Invariants& invariants;
  Ledger ledger;
  std::set<std::string> topics;

 private:
  template <class T>
  static io::Flow<> store(io::Flow<T> flow, T& result) {
    result = co_await flow;
  }
  io::Flow<> poll(std::function<bool()> condition);
  io::Flow<> check_topic(std::string topic);
  void check_leader(const leader::PartitionLeader& leader);

  std::map<PartitionId, std::string> names_;
};

}  // namespace walrus::sim
