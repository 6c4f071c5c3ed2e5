// The records that a share session has delivered and that its member may still be working on: not acknowledged, and
// with a lock that has not run out. A record at its last delivery attempt must be the only record here. Pure; one
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "base/ids.h"
#include "io/loop.h"

namespace walrus::kafka {

class ShareDeliveries {
 public:
  using Key = std::pair<Uuid, std::int32_t>;  ///< topic id and index
  /// Consecutive records of a partition, `last` included.
  struct Range {
    Key partition;
    Offset first;
    Offset last;
  };

  void add(const Range& range, io::TimePoint now, io::Duration lock, bool last_attempt);
  void finish(const Range& range);
  /// Extends the locks in the range to `until`, for the records that this session has delivered.
  void renew(const Range& range, io::TimePoint until);

  bool any(io::TimePoint now);
  bool has_last_attempt(io::TimePoint now) const;
  /// REQUIRES: has_last_attempt().
  Range last_attempt() const {
    return {ranges_.begin()->first.first, ranges_.begin()->first.second, ranges_.begin()->second.last};
  }

 private:
  using Start = std::pair<Key, Offset>;
  struct Delivered {
    Offset last;
    io::TimePoint until;
    bool last_attempt = false;
  };
  using Ranges = std::map<Start, Delivered>;
  static constexpr std::size_t kFewRanges = 64;

  /// Splits the entries that cross an end of the range, and returns the entries that make up the range.
  std::pair<Ranges::iterator, Ranges::iterator> isolate(const Range& range);
  Ranges::iterator split_at(const Start& start);
  void forget_expired(io::TimePoint now);

  Ranges ranges_;
  std::size_t check_at_ = kFewRanges;  // when ranges_ has this size, its expired entries are removed
};

}  // namespace walrus::kafka
