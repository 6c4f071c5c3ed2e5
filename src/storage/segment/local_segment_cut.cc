// Cutting off the end of a segment. For callers truncate() takes effect at once. Then the WAL makes the cut durable,
// and only then is the file cut, between two writes, when no sync is in flight. The WAL comes first so that batches
// which were cut off do not come back, and so that a replay finds no gap before a batch of the WAL.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "storage/segment/local_segment.h"
#include "storage/segment/segment_flusher.h"
#include "storage/segment/wal_bypass.h"

namespace walrus::storage {

void LocalSegment::truncate(Offset end, io::Done done) {
  if (closed_) return done(fail(*closed_));
  if (!status_) return done(status_);
  if (end < base_ || end > end_.location.offset) {
    return done(fail(ErrorCode::kOffsetOutOfRange,
                     fmt::format("truncate to {}; the segment has {} to {}", end, base_, end_.location.offset)));
  }
  const auto cut = find_end(end);
  if (!cut) return done(fail(cut.error()));
  const Status logged = bypass_.append(
      {shared_from_this(), wal::EntryKind::kTruncate, key_, base_, cut->location.position, SharedBytes()});
  if (!logged) return done(logged);
  bypass_.exclude(key_);
  callbacks_.push_back(std::move(done));
  drop_after(*cut);
}

Result<SegmentEnd> LocalSegment::find_end(Offset end) {
  if (end == end_.location.offset) return end_;
  if (end == base_) return SegmentEnd{.location = {base_, 0}};
  if (end < written().offset) return file_->find_end(end);
  if (const SegmentEnd* found = tail_.find(end)) return *found;
  return fail(ErrorCode::kInvalidArgument, fmt::format("no batch ends with offset {}", end));
}

void LocalSegment::drop_after(const SegmentEnd& cut) {
  const std::uint64_t unwritten_before = unwritten();
  const std::uint64_t position = cut.location.position;
  cuts_.add(cut.location);
  tail_.drop_from(position);
  end_ = cut;
  if (position < durable_.position) durable_ = cut.location;
  weak_durable_end_ = std::min(weak_durable_end_, cut.location.offset);
  flush_state_.on_cut(position);
  seal_ = Seal::kOpen;
  flusher_.no_longer_unwritten(*this, unwritten_before - unwritten());
}

void LocalSegment::on_truncated() {
  flush_state_.log_marks.cut(cuts_.take_durable());  // the WAL files are not needed for what was cut off
}

}  // namespace walrus::storage
