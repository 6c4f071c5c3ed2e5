// Where the last few reads of a segment's file have ended. A reader that continues there needs no walk from an entry of
// the index. Pure; one thread.
#pragma once

#include <array>
#include <cstddef>

#include "storage/segment/segment_scan.h"

namespace walrus::storage {

class ReadEnds {
 public:
  void add(OffsetPosition end) {
    ends_[next_] = end;
    next_ = (next_ + 1) % ends_.size();
  }

  /// The last known batch boundary at or before `offset`. `best` is the one that the index has.
  OffsetPosition nearest(Offset offset, OffsetPosition best) const {
    for (const OffsetPosition& end : ends_) {
      if (end.offset <= offset && end.offset > best.offset) best = end;
    }
    return best;
  }

 private:
  std::array<OffsetPosition, 4> ends_{};
  std::size_t next_ = 0;
};

}  // namespace walrus::storage
