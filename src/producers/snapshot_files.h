// The two files in which a node saves a partition's producer snapshots. Each save overwrites the older one, so a crash
// or damage leaves the other. Loop thread only.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "io/flow.h"
#include "producers/context.h"
#include "producers/producer_snapshot.h"

namespace walrus::producers {

/// Waits until a crash cannot take the batches before `end` from this node's replica, if it has them.
io::Flow<Status> await_durable(const Context& context, PartitionId partition, LogPosition end);

class SnapshotFiles {
 public:
  /// Blocking. The latest saved snapshot that fits the partition, if any. One with batches that were cut is the last
  /// resort, and only if the log lacks its first records. `append_at` is the offset of a batch that
  /// has just been appended to the open segment.
  std::optional<ProducerSnapshot> read(const Context& context, const metadata::PartitionInfo& partition,
                                       std::optional<Offset> append_at);
  io::Flow<Status> write(const Context& context, PartitionId partition, LogPosition end, std::string bytes);

  /// Both files reach this position.
  LogPosition older_end() const { return std::ranges::min(ends_); }
  /// read() has found a file that is damaged or does not fit, and write() has not replaced it yet.
  bool has_bad_file() const { return is_bad_[0] || is_bad_[1]; }

 private:
  std::array<LogPosition, 2> ends_ = {};
  std::array<bool, 2> is_bad_ = {};
};

}  // namespace walrus::producers
