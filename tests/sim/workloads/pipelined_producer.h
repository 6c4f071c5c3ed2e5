// A Kafka producer of one partition that keeps several requests in flight on one connection to the leader. The node's
// side of the connection leaves requests in the socket until they are admitted, as walrusd does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

class PipelinedProducer {
 public:
  /// A batch of one record, whose value begins with `name` and a space.
  struct Acknowledged {
    std::string name;
    std::uint32_t partition;
    std::uint64_t offset;
  };
  struct Options {
    std::string id;
    std::string topic;
    std::uint32_t partition = 0;
    std::size_t record_bytes = 0;
    std::size_t in_flight = 1;
    io::Duration pause{0};  ///< from a response to the next request
  };

  /// Writes until it is destroyed, which closes its connection.
  PipelinedProducer(SimCluster& cluster, Options options, std::function<void(Acknowledged)> on_acknowledged);
  ~PipelinedProducer();
  PipelinedProducer(const PipelinedProducer&) = delete;
  PipelinedProducer& operator=(const PipelinedProducer&) = delete;

 private:
  class Connection;

  void follow_leader();
  void send_next();

  SimCluster& cluster_;
  const Options options_;
  const std::function<void(Acknowledged)> on_acknowledged_;
  std::shared_ptr<Connection> connection_;
  std::uint64_t sent_ = 0;
  io::Timer lookup_;
  io::Timer pause_;
};

}  // namespace walrus::sim
