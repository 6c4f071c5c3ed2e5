// Finds its way as Kafka's clients do, and no better. It keeps a leader or coordinator until an error says that it has
// moved, asks the node that it has used last (after a disconnect, the next in turn), and waits 30 s for a response.
// It knows no leader epochs.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/transactions/kafka_client.h"

namespace walrus::sim {

class RoutingClient {
 public:
  struct Target {
    enum class Kind : std::uint8_t { kGroup, kTransaction, kPartition };
    Kind kind;
    std::string name;
    std::int32_t partition = 0;
  };

  RoutingClient(SimCluster& cluster, const std::string& id, Target target);

  /// Repeats the request as long as its error is retriable.
  io::Flow<KafkaError> call(KafkaRequest request);
  void on_killed(NodeId node) { client_.reset(node); }
  /// What it has tried last, for a report.
  const std::string& last_attempt() const { return last_attempt_; }

 private:
  io::Flow<KafkaError> ask(NodeId node, KafkaRequest request);
  KafkaRequest lookup_request();

  SimCluster& cluster_;
  KafkaClient client_;
  const Target target_;
  std::uint64_t next_node_;
  NodeId route_;  // none: to be looked up
  NodeId used_last_;
  std::string last_attempt_;
};

}  // namespace walrus::sim
