// The sparse index of a segment (docs/internals/format/index.md). About every index_interval_bytes it has an entry: the
// offset of a batch, its position, and the latest timestamp and the hash (content_hash.h) of the content before it.
// Entries name synced batches only. The index is a shortcut: missing and damaged entries are found again by walking the
// batches.
//
// A lookup returns the last entry at or before what is asked for. The walk from there is about one interval at most,
// unless memory was short when the entries were made (index_cache.h).
// Pure; one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/record_batch.h"
#include "storage/segment.h"

namespace walrus::storage {

struct IndexEntry {
  Offset offset;
  std::uint64_t position = 0;
  std::int64_t max_timestamp_ms = INT64_MIN;  ///< of all records before `offset`
  std::uint64_t hash = 0;                     ///< of all batches before it
  friend bool operator==(const IndexEntry&, const IndexEntry&) = default;
};

/// What a sealed segment's index ends with.
struct IndexFooter {
  Offset end;
  std::uint64_t bytes = 0;
  std::int64_t max_timestamp_ms = INT64_MIN;
  std::uint64_t hash = 0;
  friend bool operator==(const IndexFooter&, const IndexFooter&) = default;
};

class SegmentIndex {
 public:
  SegmentIndex(SegmentKey key, Offset base, std::size_t interval_bytes);

  /// Adds a batch at the end. It gets an entry if the last one is `spacing` intervals away.
  void note(const BatchHeader& batch, std::uint64_t position, std::size_t spacing = 1);

  IndexEntry find(Offset offset) const;
  /// Where to start looking for the first record at this time or later.
  IndexEntry find_time(std::int64_t timestamp_ms) const;
  /// The last entry at or before this position.
  IndexEntry last_before(std::uint64_t position) const;
  /// Position of the first entry after `offset`; UINT64_MAX when there is none.
  std::uint64_t position_after(Offset offset) const;
  /// Offset and position of that entry.
  std::optional<OffsetPosition> boundary_after(Offset offset) const;
  /// Drops the entries from this position on.
  void cut(std::uint64_t position);

  std::size_t memory_bytes() const { return entries_.capacity() * sizeof(IndexEntry); }
  const std::vector<IndexEntry>& entries() const { return entries_; }
  /// The latest timestamp and the hash of all batches so far.
  std::int64_t max_timestamp_ms() const { return max_timestamp_ms_; }
  std::uint64_t hash() const { return hash_; }

  /// The parts of the index file: a header, entries, and for a sealed segment a footer.
  std::string encode_header() const;
  /// Entries number `from` up to but not including `to`.
  std::string encode_entries(std::size_t from, std::size_t to) const;
  std::string encode_footer(const IndexFooter& footer) const;

  /// Loads the undamaged entries in `bytes`, or none when the header is not that of this segment. Returns the footer if
  /// there is one.
  std::optional<IndexFooter> decode(std::string_view bytes);

  /// Describes the first damage that decode() would skip or refuse in `bytes`; empty when there is none.
  std::string find_damage(std::string_view bytes) const;

  static constexpr std::size_t kItemBytes = 40;  ///< size of the header, of an entry and of the footer

 private:
  struct Numbers {
    std::uint64_t a, b, c, d;
  };
  std::string item(Numbers numbers, std::uint32_t kind) const;
  void go_back_to_last_entry();

  SegmentKey key_;
  Offset base_;
  std::size_t interval_bytes_;
  std::vector<IndexEntry> entries_;  // by position; the beginning of the segment is not in it
  std::int64_t max_timestamp_ms_ = INT64_MIN;
  std::uint64_t hash_ = 0;
};

}  // namespace walrus::storage
