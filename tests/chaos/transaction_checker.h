// Compares what one transactional producer was told with what committed readers saw (docs/internals/invariants.md).
//
// Its n-th transaction writes n to each partition of one topic, sets or deletes a key of a compacted topic, and commits
// n as an offset. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace walrus::chaos {

inline constexpr int kTransactionPartitions = 3;

enum class Ending : std::uint8_t { kCommitted, kAborted, kUnknown };

struct Attempt {
  Ending ending = Ending::kAborted;  ///< aborted also if no commit was asked for
  std::int64_t key = 0;
  bool deletes = false;
};

struct TableRecord {
  std::int64_t key = 0;
  std::optional<std::int64_t> value;  ///< none: a tombstone
};

struct Reading {
  std::array<std::vector<std::int64_t>, kTransactionPartitions> partitions;
  std::vector<TableRecord> table;
};

struct TransactionHistory {
  std::vector<Attempt> attempts;
  std::map<std::int64_t, std::int64_t> offsets;  ///< the stable offset before the n-th transaction; -1 for none
  Reading live;                                  ///< of a reader that went through the faults
  Reading last;                                  ///< of a reader that began after the faults
};

/// The first violation of each kind.
std::vector<std::string> check_transactions(const TransactionHistory& history);

}  // namespace walrus::chaos
