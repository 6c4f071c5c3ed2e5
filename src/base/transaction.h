// The values that the read and write paths exchange about transactions (docs/internals/paths/transaction.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "base/producer.h"

namespace walrus {

enum class Isolation : std::uint8_t { kReadUncommitted, kReadCommitted };

/// How far a partition can be read.
struct Watermarks {
  Offset high;
  Offset last_stable = high;         ///< no record below it belongs to an open transaction
  std::uint64_t aborts_version = 0;  ///< metadata of this version have all aborted transactions below last_stable

  Offset readable_end(Isolation isolation) const { return isolation == Isolation::kReadCommitted ? last_stable : high; }
  /// All three fields only grow, so the higher value of two reports is the current one.
  void raise_to(const Watermarks& other) {
    high = std::max(high, other.high);
    last_stable = std::max(last_stable, other.last_stable);
    aborts_version = std::max(aborts_version, other.aborts_version);
  }
};

/// The transactional batches of this producer from `first` up to the marker were aborted.
struct AbortedRange {
  ProducerId producer;
  Offset first;
  Offset marker;

  friend auto operator<=>(const AbortedRange&, const AbortedRange&) = default;
};
using AbortedRanges = std::vector<AbortedRange>;

/// Ties a batch to the transaction that was open when it arrived. However late it reaches the partition's leader, it
/// cannot join another one.
struct TransactionTicket {
  std::uint64_t serial = 0;   ///< of the transaction; 0: the batch belongs to none
  std::uint64_t version = 0;  ///< metadata of this version list the partition in the transaction
  /// A producer that the leader does not know begins with the sequence 0, unless its transaction has records there.
  bool starts_at_zero = false;
  bool follows_unwritten = false;  ///< without that exception: an earlier batch is in flight, or will be retried

  explicit operator bool() const { return serial != 0; }
};

}  // namespace walrus
