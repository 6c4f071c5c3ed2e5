// Tells how long ago a command of the metadata was applied, by the time that has passed on this node. Retention uses
// it, because the system clock can be wrong by seconds or by years, on this node or on the one that wrote a record.
//
// observe() adds up the monotonic clock and remembers when the view had which version; text() and parse() carry both
// over a restart (docs/internals/format/passed_time.md). Time in which the node does not run, or is suspended, is not
// counted. So ms_since() is never too long. It is too short by the uncounted time and at most another sixteenth.
//
// Pure: time comes in as an argument. One thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "io/loop.h"
#include "io/running_clock.h"
#include "metadata/state/partitions/segments.h"

namespace walrus::controller {

class PassedTime {
 public:
  /// Marks are thinned out when there are more than this; a century needs fewer than half as many.
  static constexpr std::size_t kMaxMarks = 1024;
  /// The longest time that is counted between two calls of observe(): the process may have been suspended.
  static constexpr auto kLongestStep = io::RunningClock::kLongestStep;

  /// Call it several times a second. `wall_ms` is used for the very first call, before any restart.
  void observe(metadata::Version version, io::TimePoint now, std::int64_t wall_ms);

  /// Milliseconds since the command with this Raft index was applied, or since the count began if that was later.
  std::uint64_t ms_since(metadata::Version index) const;
  /// The last index for which ms_since() is more than `age`; 0 if there is none.
  metadata::Version last_older_than(std::chrono::milliseconds age) const;
  /// Takes over what another node knows of the time before this count began. REQUIRES: observe() has seen a version.
  void adopt_earlier(const PassedTime& other);
  /// The system time at the first observed version.
  std::int64_t began_ms() const { return began_ms_; }

  std::string text() const;
  /// kCorrupt, or kUnsupported when a newer version has written it.
  static Result<PassedTime> parse(std::string_view text);

  std::size_t marks() const { return marks_.size(); }
  friend bool operator==(const PassedTime&, const PassedTime&) = default;

 private:
  struct Mark {
    metadata::Version version;
    std::uint64_t ms;  ///< the value of passed_ms_ by which the view had this version
    friend bool operator==(const Mark&, const Mark&) = default;
  };
  void thin_out();

  std::int64_t began_ms_ = 0;
  std::uint64_t passed_ms_ = 0;
  io::Duration rest_{0};  // the fraction of a millisecond that passed_ms_ lacks
  std::optional<io::TimePoint> seen_;
  std::vector<Mark> marks_;  // ascending in both version and time
};

}  // namespace walrus::controller
