// Checks the index file of a segment, and replaces it if it is damaged. No record depends on the index, but without it
// each read walks the segment from its beginning. Blocking; loop thread only.
#pragma once

#include <string>

#include "storage/segment/segment_file.h"

namespace walrus::storage {

/// REQUIRES: no sync() or complete() of the segment is in flight.
class IndexMending {
 public:
  explicit IndexMending(SegmentFile& segment) : segment_(segment) {}

  /// For a segment whose index has no footer yet. A crash may have torn such a file, so its damage is not reported.
  Status mend_unfinished();
  /// Returns what was damaged; empty when nothing was. `rebuilt` is a new index of all batches of the segment.
  Result<std::string> mend_complete(const SegmentIndex& rebuilt);

 private:
  Result<std::string> read_from_disk();

  SegmentFile& segment_;
};

}  // namespace walrus::storage
