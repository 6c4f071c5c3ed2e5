// The requests that change the replicas of partitions, and list the changes in progress.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kafka_protocol/errors.h"
#include "kafka_protocol/topic.h"

namespace walrus::kafka {

struct AlterPartitionReassignmentsRequest {  // key 45
  struct Partition {
    std::int32_t index = 0;
    std::optional<std::vector<std::int32_t>> nodes = {};  ///< null: cancels the reassignment
    void fields(auto& wire) { wire(index, nodes); }
  };
  using Topic = RequestTopic<Partition>;
  std::int32_t timeout_ms = 0;
  bool may_change_count = true;  ///< allow_replication_factor_change
  std::vector<Topic> topics = {};
  void fields(auto& wire) {
    wire(timeout_ms);
    wire.since(1, may_change_count);
    wire(topics);
  }
};

struct AlterPartitionReassignmentsResponse {
  using Partition = PartitionErrorWithMessage;
  using Topic = ResponseTopic<Partition>;
  std::int32_t throttle_ms = 0;
  bool may_change_count = true;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::vector<Topic> topics = {};
  void fields(auto& wire) {
    wire(throttle_ms);
    wire.since(1, may_change_count);
    wire(error, message, topics);
  }
};

struct ListPartitionReassignmentsRequest {  // key 46
  std::int32_t timeout_ms = 0;
  std::optional<std::vector<RequestTopic<std::int32_t>>> topics = {};  ///< null: all
  void fields(auto& wire) { wire(timeout_ms, topics); }
};

struct ListPartitionReassignmentsResponse {
  struct Partition {
    std::int32_t index = 0;
    std::vector<std::int32_t> replicas = {};  ///< including the nodes in `adding` and `removing`
    std::vector<std::int32_t> adding = {};
    std::vector<std::int32_t> removing = {};
    void fields(auto& wire) { wire(index, replicas, adding, removing); }
  };
  using Topic = ResponseTopic<Partition>;
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::vector<Topic> topics = {};
  void fields(auto& wire) { wire(throttle_ms, error, message, topics); }
};

}  // namespace walrus::kafka
