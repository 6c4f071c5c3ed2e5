// Metadata and DescribeTopicPartitions: the nodes of the cluster, and the partitions of topics with their leaders.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "kafka_protocol/errors.h"

namespace walrus::kafka {

/// The value of "authorized operations" when the client did not ask for them.
inline constexpr std::int32_t kOperationsNotKnown = std::numeric_limits<std::int32_t>::min();

struct MetadataRequest {  // key 3
  struct Topic {
    std::optional<std::string_view> name;  ///< may be null from version 12 on, where there is an id
    Uuid id = {};
    void fields(auto& wire) {
      wire.since(10, id);
      wire(name);
    }
  };
  std::optional<std::vector<Topic>> topics = {};  ///< null: all; in version 0 an empty list means all
  bool may_create_topics = true;
  bool wants_cluster_operations = false;
  bool wants_topic_operations = false;

  void fields(auto& wire) {
    wire(topics);
    wire.since(4, may_create_topics);
    if (wire.version() <= 10) wire.since(8, wants_cluster_operations);
    wire.since(8, wants_topic_operations);
  }
};

struct MetadataResponse {
  struct Node {
    std::int32_t id = 0;
    std::string host = {};
    std::int32_t port = 0;
    std::optional<std::string> rack = {};
    void fields(auto& wire) {
      wire(id, host, port);
      wire.since(1, rack);
    }
  };
  struct Partition {
    KafkaError error = KafkaError::kNone;
    std::int32_t index = 0;
    std::int32_t leader = -1;
    std::int32_t leader_epoch = -1;
    std::vector<std::int32_t> replicas = {};
    std::vector<std::int32_t> in_sync = {};
    std::vector<std::int32_t> offline = {};
    void fields(auto& wire) {
      wire(error, index, leader);
      wire.since(7, leader_epoch);
      wire(replicas, in_sync);
      wire.since(5, offline);
    }
  };
  struct Topic {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> name = {};
    bool internal = false;
    std::vector<Partition> partitions = {};
    std::int32_t operations = kOperationsNotKnown;
    Uuid id = {};
    void fields(auto& wire) {
      wire(error, name);
      wire.since(10, id);
      wire.since(1, internal);
      wire(partitions);
      wire.since(8, operations);
    }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Node> nodes = {};
  std::optional<std::string> cluster_id = {};
  std::int32_t controller = -1;
  std::vector<Topic> topics = {};
  std::int32_t operations = kOperationsNotKnown;
  KafkaError error = KafkaError::kNone;

  void fields(auto& wire) {
    wire.since(3, throttle_ms);
    wire(nodes);
    wire.since(2, cluster_id);
    wire.since(1, controller);
    wire(topics);
    if (wire.version() <= 10) wire.since(8, operations);
    wire.since(13, error);
  }
};

/// Where a paginated response continues.
struct PartitionCursor {
  std::string topic = {};
  std::int32_t partition = 0;
  void fields(auto& wire) { wire(topic, partition); }
};

struct DescribeTopicPartitionsRequest {  // key 75
  struct Topic {
    std::string_view name = {};
    void fields(auto& wire) { wire(name); }
  };
  std::vector<Topic> topics = {};  ///< empty: all
  std::int32_t max_partitions = 0;
  std::optional<PartitionCursor> from = {};
  void fields(auto& wire) { wire(topics, max_partitions, from); }
};

struct DescribeTopicPartitionsResponse {
  struct Partition {
    MetadataResponse::Partition state = {};
    /// Eligible leaders outside the ISR.
    std::optional<std::vector<std::int32_t>> eligible = std::vector<std::int32_t>();
    std::optional<std::vector<std::int32_t>> last_eligible = std::vector<std::int32_t>();
    void fields(auto& wire) {
      wire(state.error, state.index, state.leader, state.leader_epoch, state.replicas, state.in_sync);
      wire(eligible, last_eligible, state.offline);
    }
  };
  struct Topic {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> name = {};
    Uuid id = {};
    bool internal = false;
    std::vector<Partition> partitions = {};
    std::int32_t operations = kOperationsNotKnown;
    void fields(auto& wire) { wire(error, name, id, internal, partitions, operations); }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Topic> topics = {};
  std::optional<PartitionCursor> next = {};
  void fields(auto& wire) { wire(throttle_ms, topics, next); }
};

/// The leader hint of KIP-951, in the responses of other APIs.
struct CurrentLeader {
  std::int32_t id = -1;
  std::int32_t epoch = -1;
  void fields(auto& wire) { wire(id, epoch); }
};

}  // namespace walrus::kafka
