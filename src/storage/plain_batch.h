// Makes stored batches readable: those of Kafka clients may be compressed, or may mark the end of a transaction.
// BatchReader accepts only plain batches (neither of the two), so each reader calls plain() first.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>

#include "base/bytes.h"
#include "base/memory_pools.h"
#include "base/result.h"
#include "storage/segment.h"

namespace walrus::storage {

/// Bounds the memory of all decompressed batches of a shard. A batch releases its share when its last SharedBytes is
/// destroyed, on any thread, even after the budget is gone. Loop thread only.
class DecompressionBudget {
 public:
  explicit DecompressionBudget(std::size_t max_bytes = kLargestMemory.decompressed) : max_bytes_(max_bytes) {}
  std::size_t used() const { return *used_; }

 private:
  friend class DecompressedBatch;
  std::shared_ptr<std::atomic<std::size_t>> used_ = std::make_shared<std::atomic<std::size_t>>(0);
  std::size_t max_bytes_;
};

/// Returns the records of `batch` as a plain batch that covers the same offsets; a batch that is plain already is not
/// copied. A control batch becomes a batch without records. kOverloaded when the budget is used up, though small
/// batches are always decompressed, and so is any batch while a quarter of the budget or less is used. Other errors are
/// those of Decompressor. The CRC of `batch` must have been checked.
Result<SharedBytes> plain(const SharedBytes& batch, DecompressionBudget& budget);

/// Calls plain() for each batch. Returns fewer batches when the budget runs out, but at least one.
Result<Batches> plain(Batches batches, DecompressionBudget& budget);

}  // namespace walrus::storage
