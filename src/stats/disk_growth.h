// Measures how fast a disk fills, from its use in the last day.
//
// Retention makes the use rise and fall, and a repair or an import makes it jump once. Neither is growth. So the
// history is cut into three equal parts, and the growth is the smaller rise from one part's peak to the next. Pure; one
// thread.
#pragma once

#include <cstdint>
#include <deque>

#include "io/loop.h"

namespace walrus::stats {

class DiskGrowth {
 public:
  /// Call it several times a minute.
  void note(io::TimePoint now, std::uint64_t used_bytes);
  /// 0 in the first half hour, and if the use does not rise.
  std::uint64_t bytes_per_day() const;

 private:
  struct Peak {
    io::TimePoint since;
    std::uint64_t bytes;
  };
  std::deque<Peak> peaks_;  // one for each interval, the oldest first; the last interval has not ended
};

}  // namespace walrus::stats
