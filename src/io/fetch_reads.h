// Counts the reads of partitions that are in flight for the fetches of one shard's clients. Each may bring a whole
// batch, and the budget for responses does not cover them all: a read goes on after its fetch has given up, and a fetch
// that waits for records holds no budget, although one append may wake thousands.
//
// A read counts as limits::kMaxBatchBytes, or as much as the oversized batches that were read lately. Any thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include "base/limits.h"

namespace walrus::io {

class FetchReads : public std::enable_shared_from_this<FetchReads> {
 public:
  /// The default batches of Kafka's clients are smaller.
  static constexpr std::size_t kOversized = 2 * limits::kMaxBatchBytes;

  /// Counts as a read until it is ended or destroyed, since the callback of a read may be dropped.
  class Read {
   public:
    /// `reads` may be null.
    explicit Read(FetchReads* reads) : reads_(reads != nullptr ? reads->shared_from_this() : nullptr) {
      if (reads_) reads_->in_flight_.fetch_add(1, std::memory_order_relaxed);
    }
    Read(Read&&) = default;
    Read& operator=(Read&&) = delete;
    ~Read() { end(); }

    void end() {
      if (reads_) std::exchange(reads_, nullptr)->in_flight_.fetch_sub(1, std::memory_order_relaxed);
    }

   private:
    std::shared_ptr<FetchReads> reads_;
  };

  explicit FetchReads(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  /// What the next read may bring, however little it asks for. 0 unless batches have been oversized lately.
  std::size_t oversized_bytes() const { return oversized_bytes_.load(std::memory_order_relaxed); }
  /// After a read whose first batch has this size. Each smaller one lowers oversized_bytes() by an eighth.
  void note_batch(std::size_t bytes) {
    const std::size_t before = oversized_bytes();
    if (before == 0 && bytes <= kOversized) return;
    const std::size_t now = std::max(bytes, before - before / 8);
    oversized_bytes_.store(now > kOversized ? now : 0, std::memory_order_relaxed);
  }

  /// No fetch should get budget now.
  bool is_full() const {
    const std::size_t reads = in_flight_.load(std::memory_order_relaxed);
    return reads > 0 && (reads + 1) * std::max(oversized_bytes(), limits::kMaxBatchBytes) > max_bytes_;
  }
  /// Otherwise a fetch that has waited returns no records, and the client's next one reserves budget as usual.
  bool has_room_without_budget() const { return !is_full() && !is_budget_full_.load(std::memory_order_relaxed); }
  void set_budget_full(bool is_full) { is_budget_full_.store(is_full, std::memory_order_relaxed); }

 private:
  const std::size_t max_bytes_;
  std::atomic<std::size_t> oversized_bytes_ = 0;
  std::atomic<std::size_t> in_flight_ = 0;
  std::atomic<bool> is_budget_full_ = false;
};

}  // namespace walrus::io
