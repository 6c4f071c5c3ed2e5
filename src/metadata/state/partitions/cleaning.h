// How far compaction has come in one partition, and the pass that is in flight (docs/internals/adr/0030). A plain
// value.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "metadata/state/partitions/segments.h"

namespace walrus::metadata {

/// An offset of a partition, and the Raft index at which something reached it.
struct Checkpoint {
  Offset offset = {};
  Version index = 0;
};

struct CleaningPass {
  Version began = 0;  ///< Raft index; it names the pass
  NodeId cleaner = {};
  Offset dirty_end = {};                ///< the pass maps keys up to here at most; a sealed segment ends here
  Offset tombstones_before = {};        ///< tombstones before this offset are removed
  std::vector<Offset> boundaries = {};  ///< offsets that no cleaned segment may span; ascending
  /// The cleaned segment that is complete on its holders, and is being copied to more nodes. Readers do not see it yet.
  std::optional<SegmentInfo> staged = {};
};

struct Cleaning {
  Offset clean_end = {};  ///< before this offset no key has two records
  /// The id of the next cleaned segment. A cleaned segment with a lower id that the partition does not list will never
  /// be listed again.
  SegmentId next_id = kFirstCleanedId;
  /// Since a checkpoint's index, each tombstone before its offset has been the oldest record of its key. Ascending.
  std::vector<Checkpoint> tombstones = {};
  /// Compaction may have removed the producer from batches before this offset. A segment began at the offset, and the
  /// index was that segment's epoch.
  Checkpoint producers_from = {};
  /// Replaces producers_from once it is old enough. Its segment may have been merged with others by then.
  Checkpoint next_producers_from = {};
  Version ended = 0;           ///< Raft index at which the last pass ended
  std::uint32_t failures = 0;  ///< passes that have failed since the last complete one
  std::optional<CleaningPass> pass = {};

  const SegmentInfo* staged() const { return pass && pass->staged ? &*pass->staged : nullptr; }
};

inline const std::shared_ptr<const Cleaning>& never_cleaned() {
  static const auto nothing = std::make_shared<const Cleaning>();
  return nothing;
}

}  // namespace walrus::metadata
