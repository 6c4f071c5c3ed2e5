// A named position in a topic, shared by all handles of the cursor.
//
// Happy path: next() returns the record at the position, which was usually read ahead. Every `persist_every` records it
// writes the new position to the catalog before it returns the record. So after a crash at most that many records are
// delivered again; none if it is 1.
//
// Failure: when the position cannot be written, it does not move. Removed records (retention, trim) are skipped. When a
// weaker policy has lost records that the cursor had read, the position rewinds, since new records get their offsets.
//
// Any thread; calls on one cursor run one after the other.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "embedded/engine.h"
#include "walrus/records.h"

namespace walrus::embedded {

class CursorState {
 public:
  /// `persisted`: its position in the catalog. REQUIRES: the topic outlives all calls.
  CursorState(Topic& topic, std::string name, Offset persisted);

  void persist_every(std::uint64_t records);
  enum class Step : std::uint8_t { kTake, kPeek };
  Result<std::optional<store::OwnedRecord>> next(Engine& engine, Step step);
  Result<store::Records> next_batch(Engine& engine, std::size_t max_bytes);
  Offset position() const;
  Status seek(Engine& engine, Offset to);
  Status commit(Engine& engine);
  /// Removes the cursor, also from the catalog. Other handles get kNotFound from then on.
  Status remove(Engine& engine);

  const std::string& name() const { return name_; }
  PartitionId topic() const { return topic_.id; }
  /// The position as a catalog record; nothing when the catalog has this position already.
  std::optional<catalog::Record> unwritten();

 private:
  void follow_losses();
  Status fill(Engine& engine, std::size_t max_bytes);
  Result<std::shared_ptr<const ReadBatches>> read(Engine& engine, std::size_t max_bytes);
  Status move_to(Engine& engine, Offset to);
  Status write(Engine& engine, Offset position);

  Topic& topic_;
  const std::string name_;

  mutable std::mutex mutex_;  // guards all members below
  std::uint64_t persist_every_ = 1;
  Offset position_;
  Offset persisted_;
  std::uint64_t generation_ = 0;  // the topic's generation (staging.h) that position_ refers to
  bool removed_ = false;
  // Records that were read ahead; `at_` points to the one at position_, or to the end.
  store::Records ahead_;
  store::Records::Iterator at_;
};

}  // namespace walrus::embedded
