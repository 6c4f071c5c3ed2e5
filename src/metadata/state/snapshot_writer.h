// Serializes a state as a metadata.Snapshot, a part at a time, so that a large state does not stall its loop.
// Serialized messages that follow each other are parsed as one, and the parts come in the order of their fields. One
// thread.
#pragma once

#include <cstdint>
#include <memory>

#include "metadata/state/draft.h"
#include "raft/state_machine.h"

namespace walrus::metadata {

inline constexpr std::uint32_t kSnapshotFormat = 1;

/// `state` must not change while the steps are taken.
raft::SnapshotSteps write_snapshot(std::shared_ptr<const Draft> state);

}  // namespace walrus::metadata
