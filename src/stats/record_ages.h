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

  /// What is known of a group in a partition.
  struct Known {
    std::string partition;
    Offset wanted;
    Offset searched = {};             // from `wanted` up to here there are only markers and aborted records
    bool has_gaps = false;            // markers or aborted records were seen, so one batch may not be enough
    std::optional<Offset> read = {};  // the record whose timestamp is known
    std::int64_t timestamp_ms = 0;
    double seconds = 0;
    bool was_asked = false;     // since forget_unasked()
    std::uint64_t read_in = 0;  // the last round of look_up() that has read it
  };

  /// Asks for the age of the record at `first_unread`. `group` is any name that is unique in the partition. The result
  /// is valid until forget_unasked() drops it.
  Known& ask(const metadata::PartitionInfo& partition, const std::string& group, Offset first_unread);
  /// 0 while unknown.
  double seconds(Known& known) const;
  /// Forgets the groups that ask() was not asked about since the last call. REQUIRES: no look_up() is in flight.
  void forget_unasked();
  /// Reads records whose age is not known yet. It waits for a short time only.
  io::Flow<> look_up();

 private:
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
