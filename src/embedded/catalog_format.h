// The records of the catalog, as docs/internals/format/catalog.md describes them.
//
// Each is the value of one record in a batch (docs/internals/format/record_batch.md): a kind, then fields; integers
// little-endian, a name is a u16 length and its bytes. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "base/ids.h"
#include "base/result.h"

namespace walrus::embedded::catalog {

inline constexpr std::uint64_t kFormat = 1;

/// Limits of a topic; 0 means without limit.
struct Retention {
  std::uint64_t time_ms = 0;
  std::uint64_t bytes = 0;
  std::uint64_t records = 0;
  friend bool operator==(const Retention&, const Retention&) = default;
};

/// The first record of each catalog segment. The rest of its batch is the whole catalog at that time. Topic ids below
/// `next_topic` have been used.
struct SnapshotBegins {
  std::uint64_t format = kFormat;
  PartitionId next_topic;
  friend bool operator==(const SnapshotBegins&, const SnapshotBegins&) = default;
};
struct TopicCreated {
  PartitionId topic;
  std::string name;
  friend bool operator==(const TopicCreated&, const TopicCreated&) = default;
};
struct TopicRemoved {
  PartitionId topic;
  friend bool operator==(const TopicRemoved&, const TopicRemoved&) = default;
};
/// Appends go to this segment from now on. `previous_newest_ms`: when the segment before it got its last record.
struct SegmentOpened {
  PartitionId topic;
  SegmentId segment;
  Offset base;
  std::int64_t previous_newest_ms = 0;
  friend bool operator==(const SegmentOpened&, const SegmentOpened&) = default;
};
/// Records before `start` cannot be read any more; segments before `first` are removed.
struct StartMoved {
  PartitionId topic;
  Offset start;
  SegmentId first;
  friend bool operator==(const StartMoved&, const StartMoved&) = default;
};
struct RetentionSet {
  PartitionId topic;
  Retention retention;
  friend bool operator==(const RetentionSet&, const RetentionSet&) = default;
};
/// Also creates the cursor.
struct CursorMoved {
  PartitionId topic;
  std::string name;
  Offset position;
  friend bool operator==(const CursorMoved&, const CursorMoved&) = default;
};
struct CursorRemoved {
  PartitionId topic;
  std::string name;
  friend bool operator==(const CursorRemoved&, const CursorRemoved&) = default;
};

using Record = std::variant<SnapshotBegins, TopicCreated, TopicRemoved, SegmentOpened, StartMoved, RetentionSet,
                            CursorMoved, CursorRemoved>;

std::string encode(const Record& record);
/// kCorrupt for bytes that no version can have written, kUnsupported for a kind or format of a later version.
Result<Record> decode(std::string_view bytes);

}  // namespace walrus::embedded::catalog
