// The pending cuts (truncations) of a segment. The WAL makes a cut durable first; then the file is cut, once, to the
// shortest of them. Pure; one thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "storage/segment/segment_scan.h"

namespace walrus::storage {

class SegmentCuts {
 public:
  void add(OffsetPosition end) {
    in_log_.push_back(end.position);
    if (!file_ || end.position < file_->position) file_ = end;
  }
  /// The WAL has made the oldest cut durable. Returns its position.
  std::uint64_t take_durable() {
    WALRUS_ASSERT(!in_log_.empty());
    const std::uint64_t position = in_log_.front();
    in_log_.erase(in_log_.begin());
    return position;
  }
  /// Whether a cut that is not durable in the WAL yet removes the byte at `position`.
  bool cover(std::uint64_t position) const {
    return std::ranges::any_of(in_log_, [position](std::uint64_t cut) { return position >= cut; });
  }

  /// Where the file is to be cut before anything else is written to it; none when it need not be.
  const std::optional<OffsetPosition>& of_file() const { return file_; }
  /// The WAL has all cuts, so the file may be cut.
  bool durable() const { return in_log_.empty(); }
  /// REQUIRES: the file is to be cut, and all cuts are durable.
  OffsetPosition take_for_file() {
    WALRUS_ASSERT(file_ && durable());
    return *std::exchange(file_, std::nullopt);
  }

 private:
  std::vector<std::uint64_t> in_log_;  // positions of the cuts that are not durable yet, oldest first
  std::optional<OffsetPosition> file_;
};

}  // namespace walrus::storage
