// The requests that create, delete and change topics.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "kafka_protocol/configs.h"
#include "kafka_protocol/errors.h"
#include "kafka_protocol/topic.h"

namespace walrus::kafka {

struct CreateTopicsRequest {  // key 19
  struct Assignment {
    std::int32_t partition = 0;
    std::vector<std::int32_t> nodes = {};
    void fields(auto& wire) { wire(partition, nodes); }
  };
  struct Topic {
    std::string_view name = {};
    std::int32_t partitions = -1;  ///< -1: the default of the node
    std::int16_t replicas = -1;    ///< -1: the default of the node
    std::vector<Assignment> assignments = {};
    std::vector<ConfigValue> configs = {};
    void fields(auto& wire) { wire(name, partitions, replicas, assignments, configs); }
  };
  std::vector<Topic> topics = {};
  std::int32_t timeout_ms = 0;
  bool only_validate = false;

  void fields(auto& wire) {
    wire(topics, timeout_ms);
    wire.since(1, only_validate);
  }
};

struct CreateTopicsResponse {
  struct Config {
    std::string name = {};
    std::optional<std::string> value = {};
    bool read_only = false;
    ConfigSource source = ConfigSource::kDefault;
    bool sensitive = false;
    void fields(auto& wire) { wire(name, value, read_only, source, sensitive); }
  };
  struct Topic {
    std::string name = {};
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    Uuid id = {};
    std::int32_t partitions = -1;
    std::int16_t replicas = -1;
    std::optional<std::vector<Config>> configs = std::vector<Config>();
    std::optional<KafkaError> configs_error = {};  ///< why `configs` is left empty
    void fields(auto& wire) {
      wire(name);
      wire.since(7, id);
      wire(error);
      wire.since(1, message);
      wire.since(5, partitions, replicas, configs);
    }
    void tags(auto& tagged) { tagged(0, 5, configs_error); }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Topic> topics = {};

  void fields(auto& wire) {
    wire.since(2, throttle_ms);
    wire(topics);
  }
};

struct DeleteTopicsRequest {  // key 20
  struct Topic {
    std::optional<std::string_view> name = {};
    Uuid id = {};  ///< in place of the name
    void fields(auto& wire) { wire(name, id); }
  };
  std::vector<std::string_view> names = {};
  std::int32_t timeout_ms = 0;
  std::vector<Topic> topics = {};

  void fields(auto& wire) {
    wire.until(5, names);
    wire.since(6, topics);
    wire(timeout_ms);
  }
};

struct DeleteTopicsResponse {
  struct Topic {
    std::optional<std::string> name = {};
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    Uuid id = {};
    void fields(auto& wire) {
      wire(name);
      wire.since(6, id);
      wire(error);
      wire.since(5, message);
    }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Topic> topics = {};

  void fields(auto& wire) {
    wire.since(1, throttle_ms);
    wire(topics);
  }
};

struct CreatePartitionsRequest {  // key 37
  struct Assignment {
    std::vector<std::int32_t> nodes = {};
    void fields(auto& wire) { wire(nodes); }
  };
  struct Topic {
    std::string_view name = {};
    std::int32_t count = 0;  ///< the new total
    std::optional<std::vector<Assignment>> assignments = {};
    void fields(auto& wire) { wire(name, count, assignments); }
  };
  std::vector<Topic> topics = {};
  std::int32_t timeout_ms = 0;
  bool only_validate = false;

  void fields(auto& wire) { wire(topics, timeout_ms, only_validate); }
};

struct CreatePartitionsResponse {
  struct Topic {
    std::string name = {};
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    void fields(auto& wire) { wire(name, error, message); }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Topic> topics = {};

  void fields(auto& wire) { wire(throttle_ms, topics); }
};

struct DeleteRecordsRequest {  // key 21
  static constexpr std::int64_t kHighWatermark = -1;
  struct Partition {
    std::int32_t index = 0;
    std::int64_t before = 0;  ///< an offset, or kHighWatermark
    void fields(auto& wire) { wire(index, before); }
  };
  using Topic = RequestTopic<Partition>;
  std::vector<Topic> topics = {};
  std::int32_t timeout_ms = 0;

  void fields(auto& wire) { wire(topics, timeout_ms); }
};

struct DeleteRecordsResponse {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t start_offset = -1;
    KafkaError error = KafkaError::kNone;
    void fields(auto& wire) { wire(index, start_offset, error); }
  };
  using Topic = ResponseTopic<Partition>;
  std::int32_t throttle_ms = 0;
  std::vector<Topic> topics = {};

  void fields(auto& wire) { wire(throttle_ms, topics); }
};

}  // namespace walrus::kafka
