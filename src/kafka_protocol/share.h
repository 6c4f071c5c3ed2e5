// The messages about the records and offsets of share groups (KIP-932). See wire.h.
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

inline constexpr std::int32_t kOpenShareSession = 0;
inline constexpr std::int32_t kCloseShareSession = -1;

struct AcknowledgedPartition {
  struct Batch {
    std::int64_t first = 0;
    std::int64_t last = 0;
    std::vector<std::uint8_t> types = {};  // one for all offsets, or one for each
    void fields(auto& wire) { wire(first, last, types); }
  };
  std::int32_t index = 0;
  std::vector<Batch> batches = {};
  void fields(auto& wire) { wire(index, batches); }
};

struct ShareAcknowledgeRequest {  // key 79
  std::optional<std::string_view> group = {};
  std::optional<std::string_view> member = {};
  std::int32_t session_epoch = 0;
  bool renews = false;
  std::vector<RequestTopic<AcknowledgedPartition, 0>> topics = {};
  void fields(auto& wire) {
    wire(group, member, session_epoch);
    wire.since(2, renews);
    wire(topics);
  }
};

struct ShareFetchRequest {  // key 78
  static constexpr std::int8_t kWholeBatches = 0;
  ShareAcknowledgeRequest common = {};  // its partitions are added to the session
  std::int32_t max_wait_ms = 0;
  std::int32_t min_bytes = 0;
  std::int32_t max_bytes = 0;
  std::int32_t max_records = 0;
  std::int32_t batch_size = 0;  // a hint for the size of the ranges that a broker tracks
  std::int8_t acquire_mode = kWholeBatches;
  std::vector<RequestTopic<std::int32_t, 0>> forgotten = {};
  void fields(auto& wire) {
    wire(common.group, common.member, common.session_epoch, max_wait_ms, min_bytes, max_bytes, max_records, batch_size);
    wire.since(2, acquire_mode, common.renews);
    wire(common.topics, forgotten);
  }
};

struct ShareLeader {
  std::int32_t id = 0;
  std::int32_t epoch = 0;
  void fields(auto& wire) { wire(id, epoch); }
};

struct ShareOutcome {
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
};

struct SharePartitionAcknowledged {
  static constexpr std::int16_t kLeaseTimeSince = 2;
  std::int32_t index = 0;
  ShareOutcome acknowledged = {};
  ShareLeader leader = {};
  void fields(auto& wire) { wire(index, acknowledged.error, acknowledged.message, leader); }
};

struct SharePartitionFetched {
  static constexpr std::int16_t kLeaseTimeSince = 1;
  struct Acquired {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    std::int16_t delivery_count = 0;
    void fields(auto& wire) { wire(first, last, delivery_count); }
  };
  std::int32_t index = 0;
  ShareOutcome fetched = {};
  ShareOutcome acknowledged = {};
  ShareLeader leader = {};
  Records records = {};
  std::vector<Acquired> acquired = {};
  void fields(auto& wire) {
    wire(index, fetched.error, fetched.message, acknowledged.error, acknowledged.message, leader, records, acquired);
  }
};

template <class Partition>
struct ShareResponse {
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::uint32_t lease_ms = 0;
  std::vector<ResponseTopic<Partition, 0>> topics = {};
  std::vector<MetadataResponse::Node> leaders = {};
  void fields(auto& wire) {
    wire(throttle_ms, error, message);
    wire.since(Partition::kLeaseTimeSince, lease_ms);
    wire(topics, leaders);
  }
};
using ShareFetchResponse = ShareResponse<SharePartitionFetched>;
using ShareAcknowledgeResponse = ShareResponse<SharePartitionAcknowledged>;

template <class Partition>
struct ShareOffsetsTopic {
  std::string name = {};
  Uuid id = {};
  std::vector<Partition> partitions = {};
  void fields(auto& wire) { wire(name, id, partitions); }
};

struct DescribeShareGroupOffsetsRequest {  // key 90
  struct Group {
    std::string_view name = {};
    std::optional<std::vector<RequestTopic<std::int32_t>>> topics = {};  // null: all that the group has read
    void fields(auto& wire) { wire(name, topics); }
  };
  std::vector<Group> groups = {};
  void fields(auto& wire) { wire(groups); }
};

struct DescribeShareGroupOffsetsResponse {
  struct Partition {
    std::int32_t index = 0;
    std::int64_t offset = -1;
    std::int32_t leader_epoch = 0;
    std::int64_t lag = -1;
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    void fields(auto& wire) {
      wire(index, offset, leader_epoch);
      wire.since(1, lag);
      wire(error, message);
    }
  };
  struct Group {
    std::string name = {};
    std::vector<ShareOffsetsTopic<Partition>> topics = {};
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    void fields(auto& wire) { wire(name, topics, error, message); }
  };
  std::int32_t throttle_ms = 0;
  std::vector<Group> groups = {};
  void fields(auto& wire) { wire(throttle_ms, groups); }
};

struct AlterShareGroupOffsetsRequest {  // key 91
  struct Partition {
    std::int32_t index = 0;
    std::int64_t offset = 0;
    void fields(auto& wire) { wire(index, offset); }
  };
  std::string_view group = {};
  std::vector<RequestTopic<Partition>> topics = {};
  void fields(auto& wire) { wire(group, topics); }
};

struct AlterShareGroupOffsetsResponse {
  using Partition = PartitionErrorWithMessage;
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::vector<ShareOffsetsTopic<Partition>> topics = {};
  void fields(auto& wire) { wire(throttle_ms, error, message, topics); }
};

struct DeleteShareGroupOffsetsRequest {  // key 92
  struct Topic {
    std::string_view name = {};
    void fields(auto& wire) { wire(name); }
  };
  std::string_view group = {};
  std::vector<Topic> topics = {};
  void fields(auto& wire) { wire(group, topics); }
};

struct DeleteShareGroupOffsetsResponse {
  struct Topic {
    std::string name = {};
    Uuid id = {};
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    void fields(auto& wire) { wire(name, id, error, message); }
  };
  std::int32_t throttle_ms = 0;
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::vector<Topic> topics = {};
  void fields(auto& wire) { wire(throttle_ms, error, message, topics); }
};

}  // namespace walrus::kafka
