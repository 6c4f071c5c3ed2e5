// Fetch, and the two requests with which a consumer finds its position: ListOffsets and OffsetForLeaderEpoch.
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

struct FetchRequest {                             // key 1
  static constexpr std::int16_t kByIdSince = 13;  ///< first version that names topics by id

  struct Partition {
    std::int32_t index = 0;
    std::int32_t leader_epoch = -1;  ///< as the client knows it
    std::int64_t offset = 0;
    std::int64_t start_offset = -1;  ///< only Kafka's followers set it
    std::int32_t max_bytes = 0;
    std::int32_t last_fetched_epoch = -1;  ///< only Kafka's followers set it
    void fields(auto& wire) {
      wire(index);
      wire.since(9, leader_epoch);
      wire(offset);
      wire.since(12, last_fetched_epoch);
      wire.since(5, start_offset);
      wire(max_bytes);
    }
  };
  using Topic = RequestTopic<Partition, kByIdSince>;
  using Forgotten = RequestTopic<std::int32_t, kByIdSince>;
  std::int32_t replica = -1;
  std::int32_t max_wait_ms = 0;
  std::int32_t min_bytes = 0;
  std::int32_t max_bytes = 0;
  std::int8_t isolation = 0;
  std::int32_t session = 0;
  std::int32_t session_epoch = -1;
  std::vector<Topic> topics = {};
  std::vector<Forgotten> forgotten = {};  ///< partitions that leave the session
  std::string_view rack = {};

  void fields(auto& wire) {
    wire.until(14, replica);
    wire(max_wait_ms, min_bytes);
    wire.since(3, max_bytes);
    wire.since(4, isolation);
    wire.since(7, session, session_epoch);
    wire(topics);
    wire.since(7, forgotten);
    wire.since(11, rack);
  }
};

struct FetchResponse {
  struct Aborted {
    std::int64_t producer_id = 0;
    std::int64_t first_offset = 0;
    void fields(auto& wire) { wire(producer_id, first_offset); }
  };
  struct Partition {
    std::int32_t index = 0;
    KafkaError error = KafkaError::kNone;
    std::int64_t high_watermark = -1;
    std::int64_t last_stable_offset = -1;
    std::int64_t start_offset = -1;
    std::optional<std::vector<Aborted>> aborted = {};
    std::int32_t preferred_replica = -1;
    Records records = {};
    std::optional<CurrentLeader> leader = {};  ///< with an error: the leader to use instead
    void fields(auto& wire) {
      wire(index, error, high_watermark);
      wire.since(4, last_stable_offset);
      wire.since(5, start_offset);
      wire.since(4, aborted);
      wire.since(11, preferred_replica);
      wire(records);
    }
    void tags(auto& tagged) { tagged(1, 12, leader); }
  };
  using Topic = ResponseTopic<Partition, FetchRequest::kByIdSince>;
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::int32_t session = 0;
  std::vector<Topic> topics = {};
  std::optional<std::vector<MetadataResponse::Node>> leaders = {};  ///< endpoints for Partition::leader

  void fields(auto& wire) {
    wire.since(1, throttle_ms);
    wire.since(7, error, session);
    wire(topics);
  }
  void tags(auto& tagged) { tagged(0, 16, leaders); }
};

struct ListOffsetsRequest {  // key 2
  static constexpr std::int64_t kLatest = -1;
  static constexpr std::int64_t kEarliest = -2;
  static constexpr std::int64_t kMaxTimestamp = -3;           ///< from version 7 on
  static constexpr std::int64_t kEarliestLocal = -4;          ///< from version 8 on
  static constexpr std::int64_t kLatestTiered = -5;           ///< from version 9 on
  static constexpr std::int64_t kEarliestPendingUpload = -6;  ///< from version 11 on

  struct Partition {
    std::int32_t index = 0;
    std::int32_t leader_epoch = -1;
    std::int64_t timestamp = 0;  ///< ms since the Unix epoch, or one of the constants
    std::int32_t max_offsets = 1;
    void fields(auto& wire) {
      wire(index);
      wire.since(4, leader_epoch);
      wire(timestamp);
      wire.until(0, max_offsets);
    }
  };
  using Topic = RequestTopic<Partition>;
  std::int32_t replica = -1;
  std::int8_t isolation = 0;
  std::vector<Topic> topics = {};
  std::int32_t timeout_ms = 0;  ///< for tiered storage

  void fields(auto& wire) {
    wire(replica);
    wire.since(2, isolation);
    wire(topics);
    wire.since(10, timeout_ms);
  }
};

struct ListOffsetsResponse {
  struct Partition {
    std::int32_t index = 0;
    KafkaError error = KafkaError::kNone;
    std::vector<std::int64_t> offsets = {};  ///< of version 0, which has no `offset`
    std::int64_t timestamp = -1;
    std::int64_t offset = -1;
    std::int32_t leader_epoch = -1;
    void fields(auto& wire) {
      wire(index, error);
      wire.until(0, offsets);
      wire.since(1, timestamp, offset);
      wire.since(4, leader_epoch);
    }
  };
  using Topic = ResponseTopic<Partition>;
  std::int32_t throttle_ms = 0;
  std::vector<Topic> topics = {};

  void fields(auto& wire) {
    wire.since(2, throttle_ms);
    wire(topics);
  }
};

struct OffsetForLeaderEpochRequest {  // key 23
  struct Partition {
    std::int32_t index = 0;
    std::int32_t current_epoch = -1;
    std::int32_t epoch = -1;  ///< the epoch whose end is asked for
    void fields(auto& wire) {
      wire(index);
      wire.since(2, current_epoch);
      wire(epoch);
    }
  };
  using Topic = RequestTopic<Partition>;
  std::int32_t replica = -1;
  std::vector<Topic> topics = {};

  void fields(auto& wire) {
    wire.since(3, replica);
    wire(topics);
  }
};

struct OffsetForLeaderEpochResponse {
  struct Partition {
    KafkaError error = KafkaError::kNone;
    std::int32_t index = 0;
    std::int32_t epoch = -1;  ///< the greatest epoch that is not above the requested one
    std::int64_t end = -1;
    void fields(auto& wire) {
      wire(error, index);
      wire.since(1, epoch);
      wire(end);
    }
  };
  using Topic = ResponseTopic<Partition>;
  std::int32_t throttle_ms = 0;
  std::vector<Topic> topics = {};

  void fields(auto& wire) {
    wire.since(2, throttle_ms);
    wire(topics);
  }
};

}  // namespace walrus::kafka
