// The requests of transactional producers, and of tools that look at them. InitProducerId is in produce.h, and
// TxnOffsetCommit in offsets.h.
#pragma once

#include "kafka_protocol/errors.h"
#include "kafka_protocol/topic.h"
#include "kafka_protocol/wire.h"

namespace walrus::kafka {

struct AddPartitionsToTxnRequest {  // key 24
  std::string_view transactional_id = {};
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::vector<RequestTopic<std::int32_t>> topics = {};
  void fields(auto& wire) { wire(transactional_id, producer_id, producer_epoch, topics); }
};

struct AddPartitionsToTxnResponse {
  std::int32_t throttle_ms = 0;
  std::vector<ResponseTopic<PartitionError>> topics = {};
  void fields(auto& wire) { wire(throttle_ms, topics); }
};

struct AddOffsetsToTxnRequest {  // key 25
  std::string_view transactional_id = {};
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::string_view group = {};
  void fields(auto& wire) { wire(transactional_id, producer_id, producer_epoch, group); }
};

struct AddOffsetsToTxnResponse {
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  void fields(auto& wire) { wire(throttle_ms, error); }
};

struct EndTxnRequest {                                  // key 26
  static constexpr std::int16_t kRaisesEpochSince = 5;  ///< protocol v2
  std::string_view transactional_id = {};
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  bool commit = false;
  void fields(auto& wire) { wire(transactional_id, producer_id, producer_epoch, commit); }
};

struct EndTxnResponse {
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  void fields(auto& wire) {
    wire(throttle_ms, error);
    wire.since(EndTxnRequest::kRaisesEpochSince, producer_id, producer_epoch);
  }
};

struct WriteTxnMarkersRequest {  // key 27
  struct Marker {
    std::int64_t producer_id = -1;
    std::int16_t producer_epoch = -1;
    bool commit = false;
    std::vector<RequestTopic<std::int32_t>> topics = {};
    std::int32_t coordinator_epoch = 0;
    std::int8_t transaction_version = 0;
    void fields(auto& wire) {
      wire(producer_id, producer_epoch, commit, topics, coordinator_epoch);
      wire.since(2, transaction_version);
    }
  };
  std::vector<Marker> markers = {};
  void fields(auto& wire) { wire(markers); }
};

struct WriteTxnMarkersResponse {
  struct Marker {
    std::int64_t producer_id = -1;
    std::vector<ResponseTopic<PartitionError>> topics = {};
    void fields(auto& wire) { wire(producer_id, topics); }
  };
  std::vector<Marker> markers = {};
  void fields(auto& wire) { wire(markers); }
};

struct DescribeProducersRequest {  // key 61
  std::vector<RequestTopic<std::int32_t>> topics = {};
  void fields(auto& wire) { wire(topics); }
};

struct DescribeProducersResponse {
  struct Producer {
    std::int64_t id = -1;
    std::int32_t epoch = -1;
    std::int32_t last_sequence = -1;
    std::int64_t last_timestamp_ms = -1;
    std::int32_t coordinator_epoch = -1;
    std::int64_t transaction_start = -1;  ///< offset; -1: none is open here
    void fields(auto& wire) { wire(id, epoch, last_sequence, last_timestamp_ms, coordinator_epoch, transaction_start); }
  };
  struct Partition {
    std::int32_t index = 0;
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    std::vector<Producer> producers = {};
    void fields(auto& wire) { wire(index, error, message, producers); }
  };
  std::int32_t throttle_ms = 0;
  std::vector<ResponseTopic<Partition>> topics = {};
  void fields(auto& wire) { wire(throttle_ms, topics); }
};

struct DescribeTransactionsRequest {  // key 65
  std::vector<std::string_view> transactional_ids = {};
  void fields(auto& wire) { wire(transactional_ids); }
};

struct DescribeTransactionsResponse {
  struct Transaction {
    KafkaError error = KafkaError::kNone;
    std::string transactional_id = {};
    std::string state = {};
    std::int32_t timeout_ms = 0;
    std::int64_t start_ms = 0;
    std::int64_t producer_id = 0;
    std::int16_t producer_epoch = 0;
    std::vector<ResponseTopic<std::int32_t>> topics = {};
    void fields(auto& wire) {
      wire(error, transactional_id, state, timeout_ms, start_ms, producer_id, producer_epoch, topics);
    }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Transaction> transactions = {};
  void fields(auto& wire) { wire(throttle_ms, transactions); }
};

struct ListTransactionsRequest {              // key 66
  std::vector<std::string_view> states = {};  ///< an empty filter, here and below, matches everything
  std::vector<std::int64_t> producer_ids = {};
  std::int64_t min_duration_ms = -1;
  std::optional<std::string_view> id_pattern = {};
  void fields(auto& wire) {
    wire(states, producer_ids);
    wire.since(1, min_duration_ms);
    wire.since(2, id_pattern);
  }
};

struct ListTransactionsResponse {
  struct Transaction {
    std::string transactional_id = {};
    std::int64_t producer_id = 0;
    std::string state = {};
    void fields(auto& wire) { wire(transactional_id, producer_id, state); }
  };
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::vector<std::string> unknown_states = {};
  std::vector<Transaction> transactions = {};
  void fields(auto& wire) { wire(throttle_ms, error, unknown_states, transactions); }
};

}  // namespace walrus::kafka
