// The headers that say where a dead letter came from. Their names and values are those of Kafka (KIP-1191). Pure; any
// thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "metadata/state/cursors/cursors.h"
#include "storage/record_batch.h"

namespace walrus::cursors {

inline constexpr std::string_view kOriginTopicHeader = "__dlq.errors.topic";
inline constexpr std::string_view kOriginPartitionHeader = "__dlq.errors.partition";

constexpr bool is_origin_header(std::string_view name) { return name.starts_with("__dlq.errors."); }

struct DeadLetterOrigin {
  std::string_view topic;
  std::uint32_t partition = 0;
  std::string_view group;
  metadata::QueueFailure failure;
};

/// A batch with a copy of the record, followed by the headers of the origin. They replace any origin headers that the
/// record already has.
std::string dead_letter_batch(const storage::RecordView& record, const DeadLetterOrigin& origin, std::int64_t now_ms);

}  // namespace walrus::cursors
