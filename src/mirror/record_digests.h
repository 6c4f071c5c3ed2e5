// Records reduced to hashes, and the comparison of a copy's with those of its source. The hashes are never stored.
// Pure; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/limits.h"
#include "base/result.h"

namespace walrus::mirror {

struct RecordDigest {
  Offset offset;
  std::uint64_t key = 0;
  std::uint64_t content = 0;  ///< of its time, value and headers
  bool is_tombstone = false;

  friend bool operator==(const RecordDigest&, const RecordDigest&) = default;
};

/// The records of one side, from some offset up to `end`.
struct Digests {
  std::vector<RecordDigest> records = {};
  Offset end = {};
  bool is_compacted = false;  ///< compaction may have removed records in this range

  /// Adds the batch's records from `end` on. Returns the bytes that it has read.
  Result<std::size_t> add(const SharedBytes& batch);
};

/// Compares a partition in the order of its offsets.
///
/// Each side compacts at its own times. So a record that only one side has is a difference only if it is the newest
/// value of its key. A tombstone may be absent from either side, unless that side has an older value.
class RecordComparison {
 public:
  explicit RecordComparison(std::size_t max_keys = limits::kMaxComparedKeys) : max_keys_(max_keys) {}

  /// Compares the offsets from `first` up to `end`, which both sides must cover.
  void add(const Digests& source, const Digests& copy, Offset first, Offset end);

  /// A difference that no later record can undo.
  const std::optional<std::string>& difference() const { return difference_; }
  /// A difference that stands unless later records replace the values of its keys.
  std::optional<std::string> unreplaced() const;
  /// Too many keys had records on one side only. Some of them were not followed.
  bool has_overflowed() const { return has_overflowed_; }
  std::uint64_t equal_records() const { return equal_records_; }

 private:
  /// The newest value of a key on each side, since the last record that both have.
  struct Values {
    std::optional<Offset> at_source;
    std::optional<Offset> in_copy;
  };

  void add_pair(const RecordDigest& source, const RecordDigest& copy);
  void add_single(const RecordDigest& record, bool at_source, bool other_is_compacted);

  const std::size_t max_keys_;
  std::unordered_map<std::uint64_t, Values> unmatched_;
  std::optional<std::string> difference_;
  std::uint64_t equal_records_ = 0;
  bool has_overflowed_ = false;
};

}  // namespace walrus::mirror
