// The messages of groups whose coordinator assigns the partitions: consumer groups (KIP-848) and share groups
// (KIP-932). See wire.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka_protocol/errors.h"
#include "kafka_protocol/metadata.h"
#include "kafka_protocol/topic.h"

namespace walrus::kafka {

using PartitionsOfTopicId = RequestTopic<std::int32_t, 0>;

struct ConsumerGroupHeartbeatRequest {  // key 68. Null and -1 mean unchanged
  std::string_view group = {};
  std::string_view member = {};
  std::int32_t epoch = 0;
  std::optional<std::string_view> instance = {};
  std::optional<std::string_view> rack = {};
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<std::vector<std::string_view>> topics = {};
  std::optional<std::string_view> pattern = {};
  std::optional<std::string_view> assignor = {};
  std::optional<std::vector<PartitionsOfTopicId>> owned = {};
  void fields(auto& wire) {
    wire(group, member, epoch, instance, rack, rebalance_timeout_ms, topics);
    wire.since(1, pattern);
    wire(assignor, owned);
  }
};

/// Has only some of the fields; the others keep their defaults.
struct ShareGroupHeartbeatRequest : ConsumerGroupHeartbeatRequest {  // key 76
  void fields(auto& wire) { wire(group, member, epoch, rack, topics); }
};

struct GroupHeartbeatResponse {  // to both heartbeat requests
  struct Assignment {
    std::vector<PartitionsOfTopicId> topics;
    void fields(auto& wire) { wire(topics); }
  };
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::optional<std::string> member = {};
  std::int32_t epoch = 0;
  std::int32_t interval_ms = 0;
  std::optional<Assignment> assignment = {};  // null: unchanged
  void fields(auto& wire) { wire(throttle_ms, error, message, member, epoch, interval_ms, assignment); }
};

struct GroupDescribeRequest {  // keys 69 and 77
  std::vector<std::string_view> groups = {};
  bool with_operations = false;
  void fields(auto& wire) { wire(groups, with_operations); }
};

struct DescribedAssignment {
  struct Topic {
    Uuid id = {};
    std::string name = {};
    std::vector<std::uint32_t> partitions = {};
    void fields(auto& wire) { wire(id, name, partitions); }
  };
  std::vector<Topic> topics = {};
  void fields(auto& wire) { wire(topics); }
};

template <bool kOfShareGroup>
struct GroupDescribeResponse {
  struct Member {
    std::string id = {};
    std::optional<std::string> instance = {};
    std::optional<std::string> rack = {};
    std::int32_t epoch = 0;
    std::string client_id = {};
    std::string client_host = {};
    std::vector<std::string> topics = {};
    std::optional<std::string> pattern = {};
    DescribedAssignment assignment = {};
    DescribedAssignment target = {};
    std::int8_t type = -1;  // 0: classic, 1: consumer
    void fields(auto& wire) {
      if (kOfShareGroup) return wire(id, rack, epoch, client_id, client_host, topics, assignment);
      wire(id, instance, rack, epoch, client_id, client_host, topics, pattern, assignment, target);
      wire.since(1, type);
    }
  };
  struct Group {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    std::string name = {};
    std::string state = {};
    std::int32_t epoch = 0;
    std::int32_t assignment_epoch = 0;
    std::string assignor = {};
    std::vector<Member> members = {};
    std::int32_t operations = kOperationsNotKnown;
    void fields(auto& wire) {
      wire(error, message, name, state, epoch, assignment_epoch, assignor, members, operations);
    }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Group> groups = {};
  void fields(auto& wire) { wire(throttle_ms, groups); }
};
using ConsumerGroupDescribeResponse = GroupDescribeResponse<false>;
using ShareGroupDescribeResponse = GroupDescribeResponse<true>;

}  // namespace walrus::kafka
