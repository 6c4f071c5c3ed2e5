// The admin requests about the cluster: its nodes, its Raft group, its disks, and the placement of partitions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "kafka_protocol/errors.h"
#include "kafka_protocol/metadata.h"
#include "kafka_protocol/topic.h"

namespace walrus::kafka {

using TopicPartitions = RequestTopic<std::int32_t>;

struct DescribeClusterRequest {  // key 60
  static constexpr std::int8_t kBrokers = 1;
  static constexpr std::int8_t kControllers = 2;
  bool wants_operations = false;
  std::int8_t endpoint_type = kBrokers;
  bool wants_fenced = false;  ///< nodes that are down
  void fields(auto& wire) {
    wire(wants_operations);
    wire.since(1, endpoint_type);
    wire.since(2, wants_fenced);
  }
};

struct DescribeClusterResponse {
  struct Node {
    MetadataResponse::Node node = {};
    bool fenced = false;
    void fields(auto& wire) {
      wire(node.id, node.host, node.port, node.rack);
      wire.since(2, fenced);
    }
  };
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::int8_t endpoint_type = DescribeClusterRequest::kBrokers;
  std::string cluster_id = {};
  std::int32_t controller = -1;
  std::vector<Node> nodes = {};
  std::int32_t operations = kOperationsNotKnown;
  void fields(auto& wire) {
    wire(throttle_ms, error, message);
    wire.since(1, endpoint_type);
    wire(cluster_id, controller, nodes, operations);
  }
};

struct DescribeQuorumRequest {  // key 55
  struct Partition {
    std::int32_t index = 0;
    void fields(auto& wire) { wire(index); }
  };
  using Topic = RequestTopic<Partition>;
  std::vector<Topic> topics = {};
  void fields(auto& wire) { wire(topics); }
};

struct DescribeQuorumResponse {
  struct Replica {
    std::int32_t id = 0;
    Uuid directory = {};
    std::int64_t end = -1;
    std::int64_t last_fetch_ms = -1;
    std::int64_t last_caught_up_ms = -1;
    void fields(auto& wire) {
      wire(id);
      wire.since(2, directory);
      wire(end);
      wire.since(1, last_fetch_ms, last_caught_up_ms);
    }
  };
  struct Partition {
    std::int32_t index = 0;
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    std::int32_t leader = 0;
    std::int32_t leader_epoch = 0;
    std::int64_t high_watermark = 0;
    std::vector<Replica> voters = {};
    std::vector<Replica> observers = {};
    void fields(auto& wire) {
      wire(index, error);
      wire.since(2, message);
      wire(leader, leader_epoch, high_watermark, voters, observers);
    }
  };
  using Topic = ResponseTopic<Partition>;
  struct Listener {
    std::string name = {};
    std::string host = {};
    std::uint16_t port = 0;
    void fields(auto& wire) { wire(name, host, port); }
  };
  struct Node {
    std::int32_t id = 0;
    std::vector<Listener> listeners = {};
    void fields(auto& wire) { wire(id, listeners); }
  };
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::vector<Topic> topics = {};
  std::vector<Node> nodes = {};
  void fields(auto& wire) {
    wire(error);
    wire.since(2, message);
    wire(topics);
    wire.since(2, nodes);
  }
};

struct DescribeLogDirsRequest {                             // key 35
  std::optional<std::vector<TopicPartitions>> topics = {};  ///< null: all
  void fields(auto& wire) { wire(topics); }
};

struct DescribeLogDirsResponse {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t bytes = 0;
    std::int64_t lag = 0;
    bool future = false;
    void fields(auto& wire) { wire(index, bytes, lag, future); }
  };
  using Topic = ResponseTopic<Partition>;
  struct Directory {
    KafkaError error = KafkaError::kNone;
    std::string path = {};
    std::vector<Topic> topics = {};
    std::int64_t total_bytes = -1;
    std::int64_t usable_bytes = -1;
    bool cordoned = false;  ///< it gets no new partitions
    void fields(auto& wire) {
      wire(error, path, topics);
      wire.since(4, total_bytes, usable_bytes);
      wire.since(5, cordoned);
    }
  };
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::vector<Directory> directories = {};
  void fields(auto& wire) {
    wire(throttle_ms);
    wire.since(3, error);
    wire(directories);
  }
};

struct ElectLeadersRequest {  // key 43
  static constexpr std::int8_t kPreferred = 0;
  static constexpr std::int8_t kUnclean = 1;
  std::int8_t type = kPreferred;
  std::optional<std::vector<TopicPartitions>> topics = {};  ///< null: all that need it
  std::int32_t timeout_ms = 0;
  void fields(auto& wire) {
    wire.since(1, type);
    wire(topics, timeout_ms);
  }
};

struct ElectLeadersResponse {
  using Partition = PartitionErrorWithMessage;
  using Topic = ResponseTopic<Partition>;
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::vector<Topic> topics = {};
  void fields(auto& wire) {
    wire(throttle_ms);
    wire.since(1, error);
    wire(topics);
  }
};

}  // namespace walrus::kafka
