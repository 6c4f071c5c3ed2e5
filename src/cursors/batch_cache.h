// Batches that were read for a group, until all their records have been delivered. A backlog that is consumed in small
// requests is thus read and checked once, not once per request. Records that are not here are read again. All caches of
// the process together keep at most what limit_all() says. One thread each.
#pragma once

#include <cstdint>
#include <optional>

#include "storage/record_batch.h"
#include "storage/segment.h"

namespace walrus::cursors {

class BatchCache {
 public:
  BatchCache() = default;
  ~BatchCache() { clear(); }
  BatchCache(const BatchCache&) = delete;
  BatchCache& operator=(const BatchCache&) = delete;

  /// For all caches of the process. Any thread.
  static void limit_all(std::size_t bytes);
  static std::size_t bytes_of_all();

  /// Keeps batches that were read if they have records from `next` on; the records before `next` are being delivered.
  void keep(const storage::Batches& batches, Offset next);
  /// The next records from `first` on, as next_records() finds them, in a batch of their own. Nothing if they are not
  /// here, or if a read would return more of them.
  std::optional<SharedBytes> take(Offset first, std::uint64_t max_records, std::size_t max_bytes);
  /// The cached batches, unchanged, starting with the batch that contains `first`. Empty if `first` is not here.
  storage::Batches from(Offset first);
  /// To be called from time to time: releases batches that were not used since the last call.
  void drop_idle();

 private:
  void clear();

  storage::Batches batches_;
  std::size_t bytes_ = 0;
  std::size_t at_ = 0;                          // index of the batch that reader_ walks
  std::optional<storage::BatchReader> reader_;  // none: at the beginning of the batch
  Offset next_;                                 // after the last record that take() returned
  Offset begin_;                                // the first offset of batches_
  Offset end_;
  bool used_ = false;
};

}  // namespace walrus::cursors
