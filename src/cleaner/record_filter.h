// Decides what a pass keeps. First it is shown the dirty part of the partition, then it judges any record.
//
// A record is removed if its key has a newer record in the part that was mapped, or if it is an expired tombstone. The
// last batches of each idempotent producer keep their header, even without a record: a new leader recognizes retries by
// these headers (invariant I10).
//
// The tombstone or marker at the last offset of a pass stays, since that may be the last offset of the partition. Some
// consumers read until they have got it (K4). Pure; one thread.
#pragma once

#include <array>
#include <unordered_map>
#include <utility>

#include "base/limits.h"
#include "cleaner/key_map.h"
#include "storage/plain_batch.h"
#include "storage/record_batch.h"

namespace walrus::cleaner {

class RecordFilter {
 public:
  struct Bounds {
    Offset dirty_from = {};
    Offset tombstones_before = {};
    Offset producers_from = {};  ///< no batch before it is retried any more
    Offset dirty_end = {};
  };
  RecordFilter(KeyMap keys, const Bounds& bounds)
      : keys_(std::move(keys)), bounds_(bounds), mapped_end_(bounds.dirty_from) {}

  Offset learn_from() const;
  /// Takes the stored batches in order, from learn_from() on. Returns the number of
  /// bytes that it has looked at. Fails as storage::plain() and BatchReader do. REQUIRES: !full().
  Result<std::size_t> learn(const SharedBytes& batch, storage::DecompressionBudget& budget);
  /// The map has no space for the record at mapped_end(). That record and all later ones are left to the next pass.
  bool full() const { return full_; }
  Offset mapped_end() const { return mapped_end_; }
  /// Whether the pass leaves tombstones for which no expiry may be planned yet.
  bool found_tombstones() const { return found_tombstones_; }
  std::size_t keys() const { return keys_.keys(); }

  bool keeps(const storage::RecordView& record) const;
  bool keeps_producer(const storage::BatchHeader& batch) const;
  bool keeps_marker(const storage::BatchHeader& batch) const {
    return batch.control() && batch.end_offset() == bounds_.dirty_end;
  }

 private:
  bool is_last(Offset offset) const { return offset + 1 == bounds_.dirty_end; }
  bool may_be_retried(const storage::BatchHeader& batch) const;
  void note_producer(const storage::BatchHeader& batch);

  KeyMap keys_;
  Bounds bounds_;
  Offset mapped_end_;
  bool full_ = false;
  bool found_tombstones_ = false;
  std::unordered_map<std::int64_t, std::array<Offset, limits::kProducerBatches>> last_batches_;  // the oldest first
};

}  // namespace walrus::cleaner
