#include "tests/budget/consumer_script.h"

#include <string_view>
#include <utility>

#include "base/assert.h"
#include "kafka_protocol/assigned_groups.h"
#include "kafka_protocol/fetch.h"
#include "kafka_protocol/groups.h"
#include "kafka_protocol/metadata.h"
#include "kafka_protocol/offsets.h"
#include "tests/budget/exchanges.h"

namespace walrus::budget {
namespace {

using kafka::KafkaError;

constexpr std::string_view kTopic = "t0";
constexpr std::string_view kGroup = "billing";
constexpr std::string_view kWorker = "worker";
constexpr std::uint8_t kAccept = 1;

}  // namespace

Exchange ConsumerScript::next() {
  ++sent_;
  if (sent_ == 1 || verb_ == Verb::kMetadata) return metadata();
  if (verb_ == Verb::kListOffsets) return list_offsets();
  if (verb_ == Verb::kShareFetch) return sent_ == 2 ? join_share_group() : share_fetch();
  if (sent_ == 2) return join();
  if (sent_ == 3) return sync();
  return verb_ == Verb::kOffsetCommit ? commit() : heartbeat();
}

Exchange ConsumerScript::metadata() {
  const kafka::MetadataRequest request{.topics = std::vector{kafka::MetadataRequest::Topic{.name = kTopic}}};
  return kafka_call<kafka::MetadataResponse>({.key = 3, .version = 12}, request, [this](const auto& response) {
    WALRUS_ASSERT(std::ssize(response.topics.at(0).partitions) == partitions_);
    topic_id_ = response.topics[0].id;
  });
}

Exchange ConsumerScript::join() {
  const kafka::JoinGroupRequest request{
      .group = kGroup, .session_timeout_ms = 300'000, .protocol_type = "consumer", .protocols = {{.name = "range"}}};
  return kafka_call<kafka::JoinGroupResponse>({.key = 11, .version = 3, .flexible = false}, request,
                                              [this](const auto& response) {
                                                WALRUS_ASSERT(response.error == KafkaError::kNone);
                                                member_ = response.member;
                                                generation_ = response.generation;
                                              });
}

Exchange ConsumerScript::sync() const {
  const kafka::SyncGroupRequest request{.group = kGroup, .generation = generation_, .member = member_};
  return kafka_call<kafka::SyncGroupResponse>({.key = 14, .version = 4}, request, [](const auto& response) {
    WALRUS_ASSERT(response.error == KafkaError::kNone);
  });
}

Exchange ConsumerScript::list_offsets() const {
  kafka::ListOffsetsRequest request{.topics = {{.name = kTopic}}};
  for (std::int32_t index = 0; index < partitions_; ++index) {
    request.topics[0].partitions.push_back({.index = index, .timestamp = kafka::ListOffsetsRequest::kLatest});
  }
  return kafka_call<kafka::ListOffsetsResponse>({.key = 2, .version = 7}, request, [](const auto& response) {
    for (const auto& partition : response.topics.at(0).partitions) WALRUS_ASSERT(partition.offset > 0);
  });
}

Exchange ConsumerScript::commit() const {
  kafka::OffsetCommitRequest request{
      .group = kGroup, .generation = generation_, .member = member_, .topics = {{.name = kTopic}}};
  for (std::int32_t index = 0; index < partitions_; ++index) {
    request.topics[0].partitions.push_back({.index = index, .offset = sent_});
  }
  return kafka_call<kafka::OffsetCommitResponse>({.key = 8, .version = 8}, request, [](const auto& response) {
    for (const auto& partition : response.topics.at(0).partitions) WALRUS_ASSERT(partition.error == KafkaError::kNone);
  });
}

Exchange ConsumerScript::heartbeat() const {
  const kafka::HeartbeatRequest request{.group = kGroup, .generation = generation_, .member = member_};
  return kafka_call<kafka::HeartbeatResponse>({.key = 12, .version = 4}, request, [](const auto& response) {
    WALRUS_ASSERT(response.error == KafkaError::kNone);
  });
}

Exchange ConsumerScript::join_share_group() const {
  const kafka::ShareGroupHeartbeatRequest request{{.group = kGroup, .member = kWorker, .topics = std::vector{kTopic}}};
  return kafka_call<kafka::GroupHeartbeatResponse>({.key = 76, .version = 1}, request, [](const auto& response) {
    WALRUS_ASSERT(response.error == KafkaError::kNone);
  });
}

Exchange ConsumerScript::share_fetch() {
  const bool opens = session_epoch_ == kafka::kOpenShareSession;
  for (std::int32_t index = 0; opens && index < partitions_; ++index) acquired_.push_back({.index = index});
  const kafka::ShareFetchRequest request{
      .common = {.group = kGroup,
                 .member = kWorker,
                 .session_epoch = session_epoch_++,
                 .topics = {{.partitions = std::exchange(acquired_, {}), .id = topic_id_}}},
      .max_wait_ms = opens ? 0 : 30'000,
      .min_bytes = 1,
      .max_bytes = 1 << 20,
      .max_records = 500};
  return kafka_call<kafka::ShareFetchResponse>({.key = 78, .version = 1}, request, [this, opens](const auto& response) {
    WALRUS_ASSERT(response.error == KafkaError::kNone);
    if (opens) return;  // a new group begins at the end
    for (const auto& partition : response.topics.at(0).partitions) {
      WALRUS_ASSERT(partition.fetched.error == KafkaError::kNone && partition.acknowledged.error == KafkaError::kNone);
      for (const auto& range : partition.acquired) {
        if (acquired_.empty() || acquired_.back().index != partition.index) acquired_.push_back({partition.index});
        acquired_.back().batches.push_back(
            {static_cast<std::int64_t>(range.first), static_cast<std::int64_t>(range.last), {kAccept}});
      }
    }
    WALRUS_ASSERT(!acquired_.empty(), "there are records to fetch");
  });
}

}  // namespace walrus::budget
