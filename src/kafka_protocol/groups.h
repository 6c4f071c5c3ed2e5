// Consumer groups: who coordinates them, and their members.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka_protocol/errors.h"
#include "kafka_protocol/metadata.h"
#include "kafka_protocol/wire.h"

namespace walrus::kafka {

struct FindCoordinatorRequest {  // key 10
  static constexpr std::int16_t kManySince = 4;
  std::string_view name = {};
  std::int8_t type = 0;  // 1: of transactions, 2: of share groups
  std::vector<std::string_view> names = {};
  void fields(auto& wire) {
    wire.until(kManySince - 1, name);
    wire.since(1, type);
    wire.since(kManySince, names);
  }
};

struct FindCoordinatorResponse {
  struct Coordinator {
    std::string name = {};
    std::int32_t node = -1;
    std::string host = {};
    std::int32_t port = -1;
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    void fields(auto& wire) { wire(name, node, host, port, error, message); }
  };
  std::int32_t throttle_ms = 0;
  Coordinator only = {};  // in the versions before kManySince
  std::vector<Coordinator> coordinators = {};
  void fields(auto& wire) {
    wire.since(1, throttle_ms);
    if (wire.version() >= FindCoordinatorRequest::kManySince) return wire(coordinators);
    wire(only.error);
    wire.since(1, only.message);
    wire(only.node, only.host, only.port);
  }
};

struct JoinGroupRequest {  // key 11
  struct Protocol {
    std::string_view name = {};
    Bytes metadata = {};
    void fields(auto& wire) { wire(name, metadata); }
  };
  std::string_view group = {};
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = -1;  // -1: the session timeout
  std::string_view member = {};
  std::optional<std::string_view> instance = {};
  std::string_view protocol_type = {};
  std::vector<Protocol> protocols = {};
  std::optional<std::string_view> reason = {};
  void fields(auto& wire) {
    wire(group, session_timeout_ms);
    wire.since(1, rebalance_timeout_ms);
    wire(member);
    wire.since(5, instance);
    wire(protocol_type, protocols);
    wire.since(8, reason);
  }
};

struct JoinGroupResponse {
  struct Member {
    std::string_view member = {};
    std::optional<std::string_view> instance = {};
    Bytes metadata = {};
    void fields(auto& wire) {
      wire(member);
      wire.since(5, instance);
      wire(metadata);
    }
  };
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::int32_t generation = -1;
  std::optional<std::string_view> protocol = {};  // may be null only from version 7 on
  std::string_view leader = {};
  std::string_view member = {};
  std::vector<Member> members = {};
  std::optional<std::string_view> protocol_type = {};
  bool skip_assignment = false;
  void fields(auto& wire) {
    wire.since(2, throttle_ms);
    wire(error, generation);
    wire.since(7, protocol_type);
    wire(protocol, leader);
    wire.since(9, skip_assignment);
    wire(member, members);
  }
};

struct SyncGroupRequest {  // key 14
  struct Assignment {
    std::string_view member = {};
    Bytes bytes = {};
    void fields(auto& wire) { wire(member, bytes); }
  };
  std::string_view group = {};
  std::int32_t generation = -1;
  std::string_view member = {};
  std::optional<std::string_view> instance = {};
  std::vector<Assignment> assignments = {};
  std::optional<std::string_view> protocol_type = {};
  std::optional<std::string_view> protocol = {};
  void fields(auto& wire) {
    wire(group, generation, member);
    wire.since(3, instance);
    wire.since(5, protocol_type, protocol);
    wire(assignments);
  }
};

struct SyncGroupResponse {
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  Bytes assignment = {};
  std::optional<std::string_view> protocol_type = {};
  std::optional<std::string_view> protocol = {};
  void fields(auto& wire) {
    wire.since(1, throttle_ms);
    wire(error);
    wire.since(5, protocol_type, protocol);
    wire(assignment);
  }
};

struct HeartbeatRequest {  // key 12
  std::string_view group = {};
  std::int32_t generation = -1;
  std::string_view member = {};
  std::optional<std::string_view> instance = {};
  void fields(auto& wire) {
    wire(group, generation, member);
    wire.since(3, instance);
  }
};

struct HeartbeatResponse {
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  void fields(auto& wire) {
    wire.since(1, throttle_ms);
    wire(error);
  }
};

struct LeaveGroupRequest {  // key 13
  struct Member {
    std::string_view member = {};
    std::optional<std::string_view> instance = {};
    std::optional<std::string_view> reason = {};
    void fields(auto& wire) {
      wire(member, instance);
      wire.since(5, reason);
    }
  };
  std::string_view group = {};
  std::string_view member = {};
  std::vector<Member> members = {};
  void fields(auto& wire) {
    wire(group);
    wire.until(2, member);
    wire.since(3, members);
  }
};

struct LeaveGroupResponse {
  struct Member {
    std::string member = {};
    std::optional<std::string> instance = {};
    KafkaError error = KafkaError::kNone;
    void fields(auto& wire) { wire(member, instance, error); }
  };
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::vector<Member> members = {};
  void fields(auto& wire) {
    wire.since(1, throttle_ms);
    wire(error);
    wire.since(3, members);
  }
};

struct ListGroupsRequest {                    // key 16
  std::vector<std::string_view> states = {};  // empty: all states
  std::vector<std::string_view> types = {};   // empty: all types
  void fields(auto& wire) {
    wire.since(4, states);
    wire.since(5, types);
  }
};

struct ListGroupsResponse {
  struct Group {
    std::string name = {};
    std::string protocol_type = {};
    std::string state = {};
    std::string type = {};
    void fields(auto& wire) {
      wire(name, protocol_type);
      wire.since(4, state);
      wire.since(5, type);
    }
  };
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::vector<Group> groups = {};
  void fields(auto& wire) {
    wire.since(1, throttle_ms);
    wire(error, groups);
  }
};

struct DescribeGroupsRequest {  // key 15
  std::vector<std::string_view> groups = {};
  bool with_operations = false;
  void fields(auto& wire) {
    wire(groups);
    wire.since(3, with_operations);
  }
};

struct DescribeGroupsResponse {
  struct Member {
    std::string_view member = {};
    std::optional<std::string_view> instance = {};
    std::string_view client_id = {};
    std::string_view client_host = {};
    Bytes metadata = {};
    Bytes assignment = {};
    void fields(auto& wire) {
      wire(member);
      wire.since(4, instance);
      wire(client_id, client_host, metadata, assignment);
    }
  };
  struct Group {
    KafkaError error = KafkaError::kNone;
    std::string_view name = {};
    std::string_view state = {};
    std::string_view protocol_type = {};
    std::string_view protocol = {};
    std::vector<Member> members = {};
    std::int32_t operations = kOperationsNotKnown;
    std::optional<std::string> message = {};
    void fields(auto& wire) {
      wire(error);
      wire.since(6, message);
      wire(name, state, protocol_type, protocol, members);
      wire.since(3, operations);
    }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Group> groups = {};
  void fields(auto& wire) {
    wire.since(1, throttle_ms);
    wire(groups);
  }
};

struct DeleteGroupsRequest {  // key 42
  std::vector<std::string_view> groups = {};
  void fields(auto& wire) { wire(groups); }
};

struct DeleteGroupsResponse {
  struct Group {
    std::string name = {};
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    void fields(auto& wire) {
      wire(name, error);
      wire.since(3, message);
    }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Group> groups = {};
  void fields(auto& wire) { wire(throttle_ms, groups); }
};

}  // namespace walrus::kafka
