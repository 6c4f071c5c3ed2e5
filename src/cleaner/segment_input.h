// Reads one sealed segment for a pass, here or from another holder, in steps between which the loop serves clients.
// Batches of aborted transactions come without their records.
//
// Failure: as SealedReader; kCorrupt for batches that do not follow each other. Loop thread only.
#pragma once

#include <functional>
#include <utility>

#include "cleaner/cleaner_context.h"
#include "io/flow.h"

namespace walrus::cleaner {

class SegmentInput {
 public:
  /// `segment` is a segment of `partition`. The first batch is the one with the offset `from`.
  SegmentInput(const CleanerContext& context, metadata::PartitionPtr partition, const metadata::SegmentInfo& segment,
               Offset from)
      : context_(context), partition_(std::move(partition)), segment_(segment), next_(from) {}

  /// Returns the number of bytes that it has looked at, which for a compressed batch may be many more than its size.
  using Visit = std::function<Result<std::size_t>(const SharedBytes& batch)>;
  /// Visits the next batches: at least one, and about limits::kCleanerStepBytes. REQUIRES: !at_end().
  io::Flow<Status> step(Visit visit);
  bool at_end() const { return next_ >= segment_.end; }

 private:
  const CleanerContext& context_;
  const metadata::PartitionPtr partition_;
  const metadata::SegmentInfo& segment_;
  Offset next_;
  storage::Batches batches_;
  std::size_t visited_ = 0;  // of batches_
};

}  // namespace walrus::cleaner
