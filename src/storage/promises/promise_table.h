// The promises of this node's replicas, by segment: the highest epoch at which a replica has acknowledged a fence
// request (docs/internals/format/promises.md).
//
// Promises are stored in three places, each newer than the one before: the node's file `promises`, which only recovery
// writes; a shard's file of the same name, with the changes in the shard since then; the shard's WAL. They are read in
// this order. An entry with epoch 0 says that the segment was removed, and its promise with it.
//
// When one of these places was damaged, promises may be lost. A lost promise is not the same as no promise: look_up()
// reports a possible loss for every segment that could have had one, unless the segment has a newer entry. The node's
// file also remembers that a WAL has lost records, since their segments may have no file to mark as suspect.
//
// A plain value; one thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "storage/segment.h"

namespace walrus::storage {

class PromiseTable {
 public:
  struct Promise {
    Epoch epoch;
    bool lost = false;  ///< a higher promise may have been lost
  };
  Promise look_up(SegmentKey key) const;

  /// Does nothing if the segment has a higher epoch already.
  void promise(SegmentKey key, Epoch epoch);
  void remove(SegmentKey key) { entries_[key] = Epoch(); }
  /// Drops the entry, so that an older table counts for the segment.
  void forget(SegmentKey key) { entries_.erase(key); }
  /// Records the loss of the promises of all partitions created no later than `through`, except those in the table.
  void lose(PartitionId through) { lost_through_ = std::max(lost_through_.value_or(through), through); }
  bool has_lost() const { return lost_through_.has_value(); }
  std::optional<PartitionId> lost_through() const { return lost_through_; }
  /// Groups of a WAL are lost: any segment that was open then may lack records.
  void lose_records() { lost_records_ = true; }
  bool has_lost_records() const { return lost_records_; }
  /// Of a shard's file: the first WAL file that was still in use when it was written. 0 if that is not known.
  std::uint64_t written_at() const { return written_at_; }
  void set_written_at(std::uint64_t wal_file) { written_at_ = wal_file; }
  /// Entries of `newer` replace those of this table.
  void merge(const PromiseTable& newer);
  /// Drops entries of removed segments that are not needed any more.
  void compact();

  /// The table has no entries, and no promise is lost.
  bool empty() const { return entries_.empty() && !has_lost(); }
  const std::map<SegmentKey, Epoch>& entries() const { return entries_; }

  std::string encode() const;
  static Result<PromiseTable> decode(std::string_view bytes);
  /// REQUIRES: decode() accepts the bytes.
  static std::uint32_t crc_of(std::string_view bytes);

  friend bool operator==(const PromiseTable&, const PromiseTable&) = default;

 private:
  bool could_be_lost(SegmentKey key) const;

  std::map<SegmentKey, Epoch> entries_;
  std::optional<PartitionId> lost_through_;
  bool lost_records_ = false;
  std::uint64_t written_at_ = 0;
};

}  // namespace walrus::storage
