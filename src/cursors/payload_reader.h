// Returns the payloads for GET from batches that were read ahead, so that a batch is read once however many requests
// share it. A batch is released with its last record. One thread.
#pragma once

#include <deque>
#include <optional>
#include <string_view>
#include <vector>

#include "storage/record_batch.h"
#include "storage/segment.h"

namespace walrus::cursors {

/// Payloads in order of offsets. The views are valid as long as this object lives.
struct Taken {
  std::vector<std::string_view> payloads;
  bool at_end = false;  ///< fewer than asked for because there are no more
  std::vector<SharedBytes> owners;
};

class PayloadReader {
 public:
  /// More batches, which follow those that are here.
  void add(storage::Batches batches);
  void clear();

  /// Adds records from `position` on to `taken`, and moves the position past each, and past offsets without a record:
  /// up to `max_records`, until they have `max_bytes` together. kCorrupt for a batch that is damaged or reaches past
  /// `end`, unless records before it were found: then the next call meets the error.
  Status take(Offset& position, Offset end, std::uint32_t max_records, std::size_t max_bytes, Taken& taken);

 private:
  bool begin_batch();
  void end_batch();

  std::deque<SharedBytes> ahead_;  // batches that reader_ has not begun
  SharedBytes current_;            // the batch that reader_ walks
  std::optional<storage::BatchReader> reader_;
};

}  // namespace walrus::cursors
