// Turns stored batches into those of a cleaned segment (docs/internals/format/record_batch.md). Every offset stays
// covered by a batch, and a record keeps its offset, timestamp, headers and codec.
//
// A batch's offset range includes the removed offsets before it, and ends with a record: a client that continues after
// the last record it got then never gets the same batch again. A batch that keeps its producer keeps its first and last
// offset instead, which are its sequence numbers. Empty batches cover what is left. Nothing of transactions remains:
// a marker that the filter keeps loses its producer.
//
// Fails as storage::plain(), BatchReader and compress() do. Pure; one thread.
#pragma once

#include <cstdint>

#include "cleaner/record_filter.h"

namespace walrus::cleaner {

class BatchRewriter {
 public:
  /// `filter` and `budget` outlive the rewriter.
  BatchRewriter(const RecordFilter& filter, storage::DecompressionBudget& budget, Offset base)
      : filter_(filter), budget_(budget), end_(base) {}

  /// Appends what becomes of the next stored batch to `to`. Returns the number of bytes that it has looked at.
  Result<std::size_t> add(const SharedBytes& batch, storage::Batches& to);
  /// Appends empty batches, so that all offsets before `end` are covered.
  void cover_until(Offset end, storage::Batches& to);
  std::uint64_t removed_records() const { return removed_; }

 private:
  /// The records in builder_, as a batch with the attributes of `stored`.
  Result<SharedBytes> finish(const storage::BatchHeader& stored, Offset base, bool with_producer);

  const RecordFilter& filter_;
  storage::DecompressionBudget& budget_;
  storage::BatchBuilder builder_;
  Offset end_;  // of the last batch that was appended
  std::uint64_t removed_ = 0;
};

}  // namespace walrus::cleaner
