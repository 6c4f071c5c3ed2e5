// Writes one cleaned segment to this node's store, through the write-ahead log as any other, and verifies it.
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

  /// Waits for the disk often, so that writers never queue behind much of the cleaner's output.
  io::Flow<Status> append(storage::Batches batches);
  /// Afterwards the segment is durable, was read back, and is sealed.
  io::Flow<Status> complete();

  std::uint64_t hash() const { return content_.hash; }
  std::uint64_t bytes() const { return bytes_; }
  std::int64_t latest_ms() const { return latest_ms_; }

 private:
  Result<storage::Segment*> segment() const { return context_.store.open_segment(content_.key, content_.base); }
  Status append_now(const SharedBytes& batch);
  io::Flow<Status> sync();

  const CleanerContext& context_;
  const Epoch epoch_;
  replication::SealedSegment content_;
  std::uint64_t bytes_ = 0;
  std::uint64_t synced_bytes_ = 0;
  std::int64_t latest_ms_ = 0;
};

}  // namespace walrus::cleaner
