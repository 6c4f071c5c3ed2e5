// The age of the first unread record of each group that lags, which is its lag in seconds. Markers and aborted records
// do not count. The records of an open transaction do, and so do those that wait behind it.
//
// That takes a read of the record. Its timestamp is kept until the group moves, so a stalled group costs nothing. With
// more moving groups than one round may read, they take turns, and keep their last age meanwhile. Loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition_reader.h"
#include "io/flow.h"
#include "metadata/state/view.h"

namespace walrus::stats {

class RecordAges {
 public:
  RecordAges(io::Loop& loop, broker::PartitionReader& reader) : loop_(loop), reader_(reader) {}

  /// The age of the record at `first_unread`; 0 while unknown. `group` is any name that is unique in the partition.
  double seconds(const metadata::PartitionInfo& partition, const std::string& group, Offset first_unread);
  /// The age of the record that the overload above last asked about for this group.
  double seconds(PartitionId partition, const std::string& group);
  /// Reads the records that seconds() has missed since the last call, and forgets the groups that it was not asked
  /// about. True when something was learned. It waits for a short time only.
  io::Flow<bool> look_up();

 private:
  struct Known {
    std::string partition;
    Offset wanted;
    Offset searched = {};             // from `wanted` up to here there are only markers and aborted records
    bool has_gaps = false;            // markers or aborted records were seen, so one batch may not be enough
    std::optional<Offset> read = {};  // the record whose timestamp is known
    std::int64_t timestamp_ms = 0;
    double seconds = 0;
    std::uint64_t asked_in = 0;  // the last round in which seconds() asked
    std::uint64_t read_in = 0;
  };

  using Parts = std::vector<Result<broker::PartitionReader::Part>>;

  /// Reads the next batches of each group. Returns no parts if the reads take too long.
  io::Flow<Parts> read_next(const std::vector<Known*>& groups, Isolation isolation);
  /// True if the group waits for an open transaction.
  bool learn(Known& known, broker::PartitionReader::Part part) const;
  double age_of(std::int64_t timestamp_ms) const;

  io::Loop& loop_;
  broker::PartitionReader& reader_;
  std::map<std::pair<PartitionId, std::string>, Known> known_;
  std::uint64_t round_ = 1;
};

}  // namespace walrus::stats
