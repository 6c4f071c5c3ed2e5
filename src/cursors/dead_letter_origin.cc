#include "cursors/dead_letter_origin.h"

#include <fmt/core.h>

#include <array>
#include <cstddef>
#include <optional>
#include <vector>

#include "protocol/record.h"

namespace walrus::cursors {
namespace {
constexpr std::size_t kOriginHeaders = 6;
}  // namespace

std::string dead_letter_batch(const storage::RecordView& record, const DeadLetterOrigin& origin, std::int64_t now_ms) {
  std::vector<storage::RecordHeader> headers = storage::headers_of(record);
  std::erase_if(headers, [](const storage::RecordHeader& header) { return is_origin_header(header.key); });
  const std::string partition = std::to_string(origin.partition);
  const std::string offset = std::to_string(origin.failure.offset.value());
  const std::string attempts = std::to_string(origin.failure.attempts);
  std::string cause =
      origin.failure.rejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold.";
  // One record with more headers would stop every text client that reads the dead-letter topic.
  if (constexpr std::size_t kMaxOwn = protocol::kMaxHeaders - kOriginHeaders; headers.size() > kMaxOwn) {
    cause += fmt::format(" Its last {} headers are left out.", headers.size() - kMaxOwn);
    headers.resize(kMaxOwn);
  }
  const std::array<storage::RecordHeader, kOriginHeaders> added{{{kOriginTopicHeader, origin.topic},
                                                                 {kOriginPartitionHeader, partition},
                                                                 {"__dlq.errors.offset", offset},
                                                                 {"__dlq.errors.group", origin.group},
                                                                 {"__dlq.errors.delivery.count", attempts},
                                                                 {"__dlq.errors.message", cause}}};
  headers.insert(headers.end(), added.begin(), added.end());
  storage::BatchBuilder builder;
  builder.add(record.key, record.null_value ? std::nullopt : std::optional(record.value), headers, now_ms);
  return builder.finish(Offset(0));
}

}  // namespace walrus::cursors
