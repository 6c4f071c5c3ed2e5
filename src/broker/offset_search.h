// Finds offsets in a partition for clients that track their own: the start, the end, the first record at or after a
// time.
//
// `done` runs on the loop of the caller. kNotLeader stands for all retriable errors. Loop thread only.
#pragma once

#include <cstdint>
#include <string>

#include "broker/partition_reader.h"

namespace walrus::broker {

struct OffsetQuery {
  enum class What : std::uint8_t { kStart, kEnd, kTime, kMaxTime };
  std::string partition;
  What what = What::kStart;
  std::int64_t timestamp_ms = 0;  ///< kTime
  Isolation isolation = Isolation::kReadUncommitted;
};

void search_offset(io::Loop& loop, const ShardDirectory& directory, OffsetQuery query, PartitionReader::FoundDone done);

}  // namespace walrus::broker
