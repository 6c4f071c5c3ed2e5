// Produce, and InitProducerId, with which an idempotent producer begins.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka_protocol/errors.h"
#include "kafka_protocol/metadata.h"
#include "kafka_protocol/topic.h"
#include "kafka_protocol/wire.h"

namespace walrus::kafka {

struct ProduceRequest {                                     // key 0
  static constexpr std::int16_t kByIdSince = 13;            ///< first version that names topics by id
  static constexpr std::int16_t kAddsPartitionsSince = 12;  ///< protocol v2 of transactions

  struct Partition {
    std::int32_t index = 0;
    std::optional<Bytes> records = {};
    void fields(auto& wire) { wire(index, records); }
  };
  using Topic = RequestTopic<Partition, kByIdSince>;
  std::optional<std::string_view> transactional_id = {};
  std::int16_t acks = 0;  ///< 0: no response is wanted; 1, or -1 for all in-sync replicas
  std::int32_t timeout_ms = 0;
  std::vector<Topic> topics = {};

  void fields(auto& wire) {
    wire.since(3, transactional_id);
    wire(acks, timeout_ms, topics);
  }
};

struct ProduceResponse {
  static constexpr std::int16_t kHintsSince = 10;  ///< first version that can name another leader

  struct RecordError {
    std::int32_t index = 0;
    std::optional<std::string> message = {};
    void fields(auto& wire) { wire(index, message); }
  };
  struct Partition {
    std::int32_t index = 0;
    KafkaError error = KafkaError::kNone;
    std::int64_t base_offset = -1;
    std::int64_t append_time_ms = -1;  ///< -1: records keep their own timestamps
    std::int64_t start_offset = -1;
    std::vector<RecordError> record_errors = {};
    std::optional<std::string> message = {};
    std::optional<CurrentLeader> leader = {};  ///< with kNotLeaderOrFollower: where to retry
    void fields(auto& wire) {
      wire(index, error, base_offset);
      wire.since(2, append_time_ms);
      wire.since(5, start_offset);
      wire.since(8, record_errors, message);
    }
    void tags(auto& tagged) { tagged(0, kHintsSince, leader); }
  };
  using Topic = ResponseTopic<Partition, ProduceRequest::kByIdSince>;
  std::vector<Topic> topics = {};
  std::int32_t throttle_ms = 0;
  std::optional<std::vector<MetadataResponse::Node>> leaders = {};  ///< endpoints for Partition::leader

  void fields(auto& wire) {
    wire(topics);
    wire.since(1, throttle_ms);
  }
  void tags(auto& tagged) { tagged(0, kHintsSince, leaders); }
};

struct InitProducerIdRequest {  // key 22
  std::optional<std::string_view> transactional_id = {};
  std::int32_t transaction_timeout_ms = 0;
  std::int64_t producer_id = -1;     ///< the id that the producer had before
  std::int16_t producer_epoch = -1;  ///< the epoch that the producer had before

  void fields(auto& wire) {
    wire(transactional_id, transaction_timeout_ms);
    wire.since(3, producer_id, producer_epoch);
  }
};

struct InitProducerIdResponse {
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;

  void fields(auto& wire) { wire(throttle_ms, error, producer_id, producer_epoch); }
};

}  // namespace walrus::kafka
