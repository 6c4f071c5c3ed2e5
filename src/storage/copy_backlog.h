// Keeps a copy that repair or cleaning makes from running ahead of the disk. Loop thread only.
#pragma once

#include <cstdint>

#include "base/limits.h"
#include "io/flow.h"
#include "storage/segment.h"

namespace walrus::storage {

/// While a copy grows: enough that the next batches can be fetched while these are written.
inline constexpr std::uint64_t kCopyBacklogBytes = 2 * limits::kMiB;
/// Before the promise that ends a copy, which sends all batches that are not durable through the WAL.
inline constexpr std::uint64_t kLastCopyBacklogBytes = 256 * limits::kKiB;

/// Waits for Segment::when_caught_up(), but only for some seconds: on a full disk the next append has the error. The
/// segment may be gone afterwards.
io::Flow<> await_backlog_below(io::Loop& loop, Segment& segment, std::uint64_t max_bytes);

}  // namespace walrus::storage
