// Brings one topic back from a checkpoint, with all its segments in the bucket. Its description may be larger than a
// command, so it comes in pieces; the last piece changes the topic, completely or not at all.
#pragma once

#include <cstddef>

#include "metadata/state/draft.h"

namespace walrus::metadata {

inline constexpr std::size_t kMaxRestoredTopicBytes = std::size_t{32} << 20;

/// kConflict unless the piece is the first, or continues the staged ones.
Status stage_restored_piece(Draft& draft, const ChangeBackup::RestorePiece& piece);

/// Only trims have moved GET's cursor, up to the `start` of the partition. It goes back when a restore undoes them.
bool shared_cursor_follows_start(const View& view, const PartitionInfo& partition, Offset start);

/// `bytes`: a RestoredTopic. After an error, or if an invariant is broken, the caller has to discard the draft.
Status restore_topic(Draft& draft, Version index, const std::string& bytes);

}  // namespace walrus::metadata
