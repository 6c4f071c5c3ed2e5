// What the write-ahead log writes: entries, and the groups that carry them. Each write is one group.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/sync_policy.h"
#include "io/file.h"
#include "io/loop.h"
#include "storage/aligned_buffer.h"
#include "storage/segment.h"
#include "storage/wal/wal_format.h"

namespace walrus::storage {

class LocalSegment;
class WalWriter;

/// One entry of the WAL. It keeps its segment alive, so that completions find the segment even after its removal.
struct WalEntry {
  std::shared_ptr<LocalSegment> segment;
  wal::EntryKind kind = wal::EntryKind::kBatch;
  SegmentKey key;
  Offset base;  ///< of the segment
  std::uint64_t position = 0;
  SharedBytes batch;
  SyncPolicy sync = {};
  /// How many offsets the batch covers, with or without a record. For a reference: those of its batch, if it has one.
  std::uint32_t offsets = 0;
  bool vital = false;  ///< Segment::set_vital()

  /// Its size in the WAL.
  std::uint64_t bytes() const { return wal::kEntryHeaderBytes + batch.size(); }
  /// Where its batch ends in the segment file.
  std::uint64_t end_position() const { return position + batch.size(); }
};

struct WalGroup {
  enum class State : std::uint8_t {
    kWriting,
    kStalled,  ///< the disk had no space for it; it is written again later
    kDone,     ///< written, unless there is a `failure`
  };

  WalWriter* writer = nullptr;  ///< null when nobody waits for the write any more
  AlignedBuffer buffer;         ///< the group as it goes to the disk
  std::vector<WalEntry> entries;
  wal::GroupHeader header;
  std::shared_ptr<io::File> file;  ///< until the write is done
  std::uint64_t position = 0;      ///< in the file
  io::TimePoint issued = {};
  State state = State::kWriting;
  std::optional<Error> failure;
  /// The WAL's policy is weaker than that of an entry: the group is acknowledged only after a sync.
  bool must_sync = false;
  /// The shortest sync interval that any of the entries asks for.
  std::optional<std::chrono::milliseconds> sync_within;
};
using WalGroupPtr = std::shared_ptr<WalGroup>;

}  // namespace walrus::storage
