#include "replication/segment_verifier.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace walrus::replication {

io::Flow<Status> SegmentVerifier::verify_stored() {
  purpose_.uncached = true;
  return verify();
}

io::Flow<Status> SegmentVerifier::verify_stored_from(Offset from) {
  purpose_.uncached = true;
  return verify_from(from);
}

io::Flow<Status> SegmentVerifier::verify_from(Offset from) {
  partial_ = true;
  next_ = from;
  return verify();
}

io::Flow<Status> SegmentVerifier::verify() {
  co_await io::delay(loop_, io::Duration(0));
  while (next_ < segment_.end) {
    WALRUS_CO_TRY(co_await check_next());
    co_await io::delay(loop_, io::Duration(0));
  }
  if (partial_ || segment_.hash == 0 || index_.hash() == segment_.hash) co_return Status();
  co_return fail(ErrorCode::kCorrupt, kOtherContent);
}

io::Flow<Status> SegmentVerifier::check_next() {
  // The replica may have been deleted or moved into the quarantine meanwhile. Opening it would create an empty one.
  if (bytes_ > 0 && store_.find(segment_.key) == nullptr) co_return fail(ErrorCode::kCorrupt, "it is gone");
  WALRUS_CO_ASSIGN(storage::Segment* const replica, store_.open_segment(segment_.key, segment_.base));
  // The records of a failed segment are only in the WAL, which cannot keep them for ever.
  if (const Status status = replica->status(); !status && !segment_.only_copy) {
    co_return fail(ErrorCode::kIo, status.error().message());
  }
  if (replica->durable_end() < segment_.end) {
    next_ = std::max(next_, replica->durable_end());
    co_return fail(ErrorCode::kCorrupt, fmt::format("it ends at {}, not at {}", replica->end(), segment_.end));
  }
  const auto read = [&](auto done) {
    replica->read_for(purpose_, next_, segment_.end, limits::kRepairChunkBytes, std::move(done));
  };
  WALRUS_CO_ASSIGN(const auto batches, co_await io::completion<Result<storage::Batches>>(read));
  if (batches.empty()) co_return fail(ErrorCode::kCorrupt, fmt::format("no batch at offset {}", next_));
  for (const SharedBytes& batch : batches) {
    WALRUS_CO_ASSIGN(const auto header, storage::check_batch(batch.view()));
    const bool follows = header.base_offset == next_ || (partial_ && bytes_ == 0 && header.base_offset < next_);
    if (!follows || header.end_offset() > segment_.end) {
      co_return fail(ErrorCode::kCorrupt, fmt::format("the batch at offset {2} has offsets {0} to {1}",
                                                      header.base_offset, header.end_offset(), next_));
    }
    index_.note(header, bytes_);
    next_ = header.end_offset();
    bytes_ += header.size;
  }
  co_return Status();
}

}  // namespace walrus::replication
