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
  Offset dirty_end = {};                ///< keys are mapped up to here at most; a sealed segment ends there
  Offset tombstones_before = {};        ///< those before it are removed
  std::vector<Offset> boundaries = {};  ///< no cleaned segment reaches across one; ascending
  /// Complete on its holders, and being copied to more. Readers do not see it yet.
  std::optional<SegmentInfo> staged = {};
};

struct Cleaning {
  Offset clean_end = {};  ///< before it no key has two records
  /// Of the next cleaned segment. One with a lower id that the partition does not list will never be listed again.
  SegmentId next_id = kFirstCleanedId;
  /// Since its index, each tombstone before its offset has been the oldest record of its key. Ascending.
  std::vector<Checkpoint> tombstones = {};
  /// Batches before its offset may have lost their producer. A segment began there, and the index was its epoch.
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
