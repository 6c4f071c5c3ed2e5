// Finds offsets in a partition for clients that track their own: the start, the end, the first record at or after a
// time. kNotLeader stands for all errors after which the client may retry. Loop thread of the partition's shard only.
#pragma once

#include <cstdint>
#include <string>

#include "broker/partition_queue.h"
#include "broker/partition_reader.h"
#include "io/flow.h"

namespace walrus::broker {

struct OffsetQuery {
  enum class What : std::uint8_t { kStart, kEnd, kTime, kMaxTime };
  std::string partition;
  What what = What::kStart;
  std::int64_t timestamp_ms = 0;  ///< kTime
  Isolation isolation = Isolation::kReadUncommitted;
};

io::Flow<Result<PartitionReader::Found>> search_offset(const QueueContext& context, OffsetQuery query);

}  // namespace walrus::broker
