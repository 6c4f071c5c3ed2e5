// The contents that a store must have after a power cut, derived from what its user had requested and what was
// acknowledged until then; and the check of a store against them.
//
// The notes of a recording build it, in their order. A value begins with the words "<batch> <n> ", which identify its
// record. The batches of one writer in one topic are numbered without gaps, in the order in which they were requested.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "walrus/store.h"

namespace walrus::test {

struct ExpectedBatch {
  std::vector<std::string> values;
  std::optional<std::uint64_t> offset{};  ///< once acknowledged
  bool synced = false;                    ///< acknowledged before a call of sync() that has returned
  std::string syncing{};                  ///< the caller of a sync() that began after the acknowledgement
};

/// The position is between the acknowledged one and the requested one, both included.
struct ExpectedCursor {
  std::uint64_t least = 0;
  std::uint64_t most = 0;
  bool may_be_new = false;   ///< its removal was requested: a new cursor begins at the start
  bool must_be_new = false;  ///< its removal was acknowledged

  void ask(std::uint64_t position);
  void tell(std::uint64_t position) { least = most = position; }
};

/// One life of a topic, from its creation to its removal.
struct ExpectedTopic {
  bool must_be = false;
  bool may_be = true;
  bool weak = false;               ///< acknowledged records may be lost until they are synced, the newest first
  std::uint64_t trimmed = 0;       ///< the acknowledged trim
  std::uint64_t trimmed_most = 0;  ///< the requested trim
  /// The acknowledged retention and those requested since. The next two fields are the least that any of them had to
  /// keep.
  std::vector<store::Retention> retentions{{}};
  std::optional<std::uint64_t> least_records{};
  std::optional<std::uint64_t> least_bytes{};
  std::map<std::string, std::map<std::uint64_t, ExpectedBatch>> batches{};  ///< requested batches, by writer and number
  std::map<std::string, ExpectedCursor> cursors{};                          ///< cursors whose creation was acknowledged

  void ask(const store::Retention& retention);
  void tell(const store::Retention& retention) { retentions = {retention}; }
};

using ExpectedStore = std::map<std::string, ExpectedTopic>;

/// These two record that `caller` has called sync(), and that the call has returned.
void begin_sync(ExpectedStore& expected, const std::string& caller);
void end_sync(ExpectedStore& expected, const std::string& caller);

/// The contents of one topic.
struct FoundTopic {
  std::uint64_t start = 0;
  std::uint64_t bytes = 0;
  store::Retention retention{};
  std::vector<std::string> values{};
  std::map<std::string, std::uint64_t> cursors{};
};
using FoundStore = std::map<std::string, FoundTopic>;

/// The contents of the store, or a sentence that says what is wrong with it.
std::expected<FoundStore, std::string> find_store(store::Store& store, const ExpectedStore& expected);
/// Says how `found` differs from what is expected; empty when nothing is wrong.
std::string compare(const FoundStore& found, const ExpectedStore& expected);
/// True when nothing has changed, except for records that retention may have removed.
bool same_later(const FoundStore& before, const FoundStore& after);

}  // namespace walrus::test
