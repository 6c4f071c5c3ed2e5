// The result of one read: whole batches, and the range of records that was asked for. Immutable; any thread.
#pragma once

#include <memory>

#include "base/ids.h"
#include "base/result.h"
#include "storage/segment.h"

namespace walrus::embedded {

struct ReadBatches {
  storage::Batches batches;  ///< checked, in order, not compressed
  Offset from;               ///< the first record asked for; it is in the first batch
  Offset end;                ///< after the last record
  std::size_t bytes = 0;
};

/// kUnsupported when a batch is compressed, which no version of this store writes.
Result<std::shared_ptr<const ReadBatches>> make_read_batches(storage::Batches batches, Offset from);

}  // namespace walrus::embedded
