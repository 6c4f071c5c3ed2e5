// Writes one cleaned segment to this node's store, and verifies it. A large one bypasses the write-ahead log.
//
// Failure: the store's error; kDiskFull once the space that is kept for compaction is used up. What was written stays
// until the metadata has given up its id (controller/deletion/file_deletion.h). Loop thread only.
#pragma once

#include "cleaner/cleaner_context.h"
#include "io/flow.h"
#include "replication/segment_verifier.h"

namespace walrus::cleaner {

class SegmentOutput {
 public:
  /// `first_input` is the first of the segments that it will replace.
  SegmentOutput(const CleanerContext& context, storage::SegmentKey key, const metadata::SegmentInfo& first_input)
      : context_(context),
        epoch_(first_input.epoch),
        content_{.key = key, .base = first_input.base, .end = first_input.base} {}

  /// Gathers batches, and waits for the disk while it is more than a few of them behind.
  io::Flow<Status> append(storage::Batches batches);
  /// Afterwards the segment is durable, was read back, and is sealed.
  io::Flow<Status> complete();

  std::uint64_t hash() const { return content_.hash; }
  std::uint64_t bytes() const { return bytes_; }
  std::int64_t latest_ms() const { return latest_ms_; }

 private:
  Result<storage::Segment*> segment() const { return context_.store.open_segment(content_.key, content_.base); }
  io::Flow<Status> write_gathered(std::uint64_t max_backlog_bytes);
  Status append_now(const SharedBytes& batch);

  const CleanerContext& context_;
  const Epoch epoch_;
  replication::SealedSegment content_;
  std::uint64_t bytes_ = 0;
  storage::Batches gathered_;
  std::uint64_t gathered_bytes_ = 0;
  std::int64_t latest_ms_ = 0;
};

}  // namespace walrus::cleaner
