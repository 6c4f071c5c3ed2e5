// The result of a read from one segment of a partition.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "base/ids.h"
#include "base/result.h"
#include "base/transaction.h"
#include "storage/segment.h"

namespace walrus::leader {

/// Batches of one segment, and how far it could be read at that moment.
struct TailRead {
  storage::Batches batches;
  Offset end;
  Offset last_stable = end;  ///< this and aborts_version are as in Watermarks
  std::uint64_t aborts_version = 0;
  AbortedRanges aborted = {};  ///< filled in by broker::read_partition()

  static TailRead of(storage::Batches read, const Watermarks& marks) {
    return {std::move(read), marks.high, marks.last_stable, marks.aborts_version};
  }
  Watermarks watermarks() const { return {end, last_stable, aborts_version}; }
};
using TailReadDone = std::move_only_function<void(Result<TailRead>)>;

}  // namespace walrus::leader
