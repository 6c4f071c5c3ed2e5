// One pass of compaction over one partition, on the node that the metadata names (docs/internals/adr/0030).
//
// Happy path: the keys of the dirty part are mapped. Then the sealed segments are rewritten from front to back, and
// neighbours are merged. Each result is staged, copied to other nodes by their repair, and swapped in. The last command
// says how far the partition is clean.
//
// Failure: any error ends the pass. The swaps so far stay, and the controller begins another pass later.
//
// Loop thread only.
#pragma once

#include <optional>

#include "cleaner/cleaner_context.h"
#include "cleaner/record_filter.h"
#include "io/flow.h"

namespace walrus::cleaner {

/// The size of the key map for the partition's pass.
std::size_t map_bytes_for(const CleanerContext& context, const metadata::PartitionInfo& partition);

class Pass {
 public:
  /// REQUIRES: the partition has a pass for this node.
  Pass(const CleanerContext& context, metadata::PartitionPtr partition);

  /// Does the work, and proposes the end of the pass, complete or failed.
  io::Flow<> run();

 private:
  io::Flow<Status> clean();
  io::Flow<Status> map_keys();
  /// Cleans the segment at `position` and those that are merged with it. Returns the position after them.
  io::Flow<Result<std::size_t>> clean_from(std::size_t position);
  /// Whether `next` joins a cleaned segment that begins at `base` and has `bytes` so far.
  bool merges(Offset base, std::uint64_t bytes, const metadata::SegmentInfo& next) const;
  io::Flow<Result<bool>> has_obsolete_records(const metadata::SegmentInfo& segment);
  io::Flow<Status> await_copies(std::uint64_t bytes);
  io::Flow<Status> await_uploads(Offset end);
  bool is_trimmed(const metadata::SegmentInfo& segment) const;
  /// Names the partition and the next cleaned segment in a command.
  void address(auto& command) const;
  void report(const Status& outcome, io::Duration time) const;

  const CleanerContext& context_;
  const metadata::PartitionPtr partition_;  // as it was at the start: the pass works through these segments
  const metadata::CleaningPass& plan_;
  const std::uint64_t merged_bytes_;
  SegmentId next_id_;
  // The pass's own budget, so that readers cannot make the pass fail. It covers one batch at a time.
  storage::DecompressionBudget budget_;
  std::optional<RecordFilter> filter_;
  std::uint64_t input_bytes_ = 0;
  std::uint64_t output_bytes_ = 0;
};

}  // namespace walrus::cleaner
