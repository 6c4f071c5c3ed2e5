// What Produce requires of one batch, and the errors that Kafka gives for it. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string_view>

#include "kafka/unwritten_batches.h"
#include "kafka_protocol/errors.h"
#include "kafka_protocol/produce.h"
#include "metadata/state/view.h"
#include "storage/checked_batch.h"

namespace walrus::kafka {

/// write_error() with the codes that are specific to record batches.
inline KafkaError batch_error(ErrorCode code) {
  if (code == ErrorCode::kInvalidArgument) return KafkaError::kInvalidRecord;
  if (code == ErrorCode::kUnsupported) return KafkaError::kUnsupportedCompressionType;
  return write_error(code);
}

/// Clients resend a batch after CORRUPT_MESSAGE. That helps when its checksum is wrong, not when it is malformed.
inline KafkaError check_error(ErrorCode code, std::string_view records) {
  if (code != ErrorCode::kCorrupt) return batch_error(code);
  const auto header = storage::parse_batch_header(records);
  const bool damaged = header && header->size == records.size() && !storage::check_batch(records);
  return damaged ? KafkaError::kCorruptMessage : KafkaError::kInvalidRecord;
}

/// Whether Kafka tells the log start offset with this refusal: only for one whole batch with the right checksum.
inline bool has_start_offset(KafkaError error, std::string_view records) {
  return error != KafkaError::kCorruptMessage && storage::has_stated_length(records);
}

/// Why a batch cannot join its transaction. It was not written, so the client may retry after any transient error.
inline KafkaError admission_error(ErrorCode code, std::int16_t version) {
  constexpr std::int16_t kAbortableSince = 11;
  switch (code) {
    case ErrorCode::kUnknownProducer:
      return KafkaError::kInvalidProducerIdMapping;
    case ErrorCode::kInvalidTransactionState:
      return version >= kAbortableSince ? KafkaError::kTransactionAbortable : KafkaError::kInvalidTxnState;
    case ErrorCode::kProducerFenced:
    case ErrorCode::kTopicNotFound:
    case ErrorCode::kRefused:
    case ErrorCode::kDetached:
      return write_error(code);
    default:
      return KafkaError::kNotEnoughReplicas;
  }
}

inline storage::BatchRules rules_of(const metadata::TopicInfo& topic, std::int64_t now_ms) {
  const metadata::EffectiveConfigs& configs = topic.effective;
  const std::int64_t after_ms = std::min(configs.timestamp_after_ms, std::numeric_limits<std::int64_t>::max() - now_ms);
  storage::BatchRules rules{.needs_keys = topic.options.compacted,
                            .latest_ms = now_ms + after_ms,
                            .max_compressed_record_bytes = configs.max_decompressed_bytes};
  if (configs.timestamp_before_ms) rules.earliest_ms = now_ms - *configs.timestamp_before_ms;
  // The leader replaces this time, unless it is of an earlier version or the topic has just changed to CreateTime.
  if (topic.options.log_append_time) rules.append_time_ms = now_ms;
  return rules;
}

/// Nothing unless the header, which is not validated yet, has a producer.
inline std::optional<UnwrittenBatches::Batch> idempotent_batch(const ProduceRequest::Topic& topic,
                                                               std::int32_t partition, std::string_view records) {
  const auto header = storage::parse_batch_header(records);
  const auto stamp = header ? storage::producer_of(*header) : std::nullopt;
  if (!stamp) return std::nullopt;
  const std::uint64_t hash = topic.name.empty() ? topic.id.low() : std::hash<std::string_view>()(topic.name);
  return UnwrittenBatches::Batch{hash, partition, *stamp, header->last_offset_delta + 1};
}

}  // namespace walrus::kafka
