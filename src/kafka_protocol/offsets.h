// The offsets that consumer groups commit.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "kafka_protocol/errors.h"
#include "kafka_protocol/topic.h"

namespace walrus::kafka {

/// The first version of OffsetCommit and OffsetFetch that names topics by id.
inline constexpr std::int16_t kOffsetsByIdSince = 10;

struct OffsetCommitRequest {  // key 8
  struct Partition {
    std::int32_t index = 0;
    std::int64_t offset = 0;
    std::int32_t leader_epoch = -1;
    std::int64_t time_ms = -1;  // only in version 1
    std::optional<std::string_view> metadata = {};
    void fields(auto& wire) {
      wire(index, offset);
      wire.since(6, leader_epoch);
      if (wire.version() == 1) wire(time_ms);
      wire(metadata);
    }
  };
  using Topic = RequestTopic<Partition, kOffsetsByIdSince>;
  std::string_view group = {};
  std::int32_t generation = -1;
  std::string_view member = {};
  std::optional<std::string_view> instance = {};
  std::int64_t retention_ms = -1;
  std::vector<Topic> topics = {};
  void fields(auto& wire) {
    wire(group);
    wire.since(1, generation, member);
    wire.since(7, instance);
    if (wire.version() >= 2 && wire.version() <= 4) wire(retention_ms);
    wire(topics);
  }
};

/// A topic in the responses to OffsetCommit and OffsetDelete.
using PartitionErrors = ResponseTopic<PartitionError, kOffsetsByIdSince>;

struct OffsetCommitResponse {
  std::int32_t throttle_ms = 0;
  std::vector<PartitionErrors> topics = {};
  void fields(auto& wire) {
    wire.since(3, throttle_ms);
    wire(topics);
  }
};

struct TxnOffsetCommitRequest {                       // key 28
  static constexpr std::int16_t kAddsGroupSince = 5;  ///< protocol v2 of transactions
  static constexpr std::int16_t kByIdSince = 6;
  struct Partition {
    std::int32_t index = 0;
    std::int64_t offset = 0;
    std::int32_t leader_epoch = -1;
    std::optional<std::string_view> metadata = {};
    void fields(auto& wire) {
      wire(index, offset);
      wire.since(2, leader_epoch);
      wire(metadata);
    }
  };
  std::string_view transactional_id = {};
  std::string_view group = {};
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::int32_t generation = -1;
  std::string_view member = {};
  std::optional<std::string_view> instance = {};
  std::vector<RequestTopic<Partition, kByIdSince>> topics = {};
  void fields(auto& wire) {
    wire(transactional_id, group, producer_id, producer_epoch);
    wire.since(3, generation, member, instance);
    wire(topics);
  }
};

struct TxnOffsetCommitResponse {
  std::int32_t throttle_ms = 0;
  std::vector<ResponseTopic<PartitionError, TxnOffsetCommitRequest::kByIdSince>> topics = {};
  void fields(auto& wire) { wire(throttle_ms, topics); }
};

struct OffsetFetchRequest {  // key 9
  static constexpr std::int16_t kManySince = 8;
  using Topic = RequestTopic<std::int32_t, kOffsetsByIdSince>;
  struct Group {
    std::string_view name = {};
    std::optional<std::vector<Topic>> topics = {};  // null, from version 2 on: all that the group has offsets for
    std::optional<std::string_view> member = {};    // for the newer group protocol (KIP-848)
    std::int32_t member_epoch = -1;
    void fields(auto& wire) {
      wire(name);
      wire.since(9, member, member_epoch);
      wire(topics);
    }
  };
  Group only = {};      // in the versions before kManySince
  bool stable = false;  // withhold offsets that an open transaction may replace
  std::vector<Group> groups = {};
  void fields(auto& wire) {
    if (wire.version() >= kManySince) {
      wire(groups);
    } else {
      only.fields(wire);
    }
    wire.since(7, stable);
  }
};

struct OffsetFetchResponse {
  struct Partition {
    std::int32_t partition = 0;
    std::int64_t offset = -1;  // -1: the group has no offset
    std::int32_t leader_epoch = -1;
    std::string metadata = {};
    KafkaError error = KafkaError::kNone;
    void fields(auto& wire) {
      wire(partition, offset);
      wire.since(5, leader_epoch);
      wire(metadata, error);
    }
  };
  using Topic = ResponseTopic<Partition, kOffsetsByIdSince>;
  struct Group {
    std::string name = {};
    std::vector<Topic> topics = {};
    KafkaError error = KafkaError::kNone;
    void fields(auto& wire) {
      wire.since(OffsetFetchRequest::kManySince, name);
      wire(topics);
      wire.since(2, error);
    }
  };
  std::int32_t throttle_ms = 0;
  Group only = {};  // in the versions before kManySince
  std::vector<Group> groups = {};
  void fields(auto& wire) {
    wire.since(3, throttle_ms);
    if (wire.version() >= OffsetFetchRequest::kManySince) {
      wire(groups);
    } else {
      only.fields(wire);
    }
  }
};

struct OffsetDeleteRequest {  // key 47
  struct Partition {
    std::int32_t index = 0;
    void fields(auto& wire) { wire(index); }
  };
  using Topic = RequestTopic<Partition>;
  std::string_view group = {};
  std::vector<Topic> topics = {};
  void fields(auto& wire) { wire(group, topics); }
};

struct OffsetDeleteResponse {
  KafkaError error = KafkaError::kNone;
  std::int32_t throttle_ms = 0;
  std::vector<PartitionErrors> topics = {};
  void fields(auto& wire) { wire(error, throttle_ms, topics); }
};

}  // namespace walrus::kafka
