// The segments and positions of a partition: the metadata, and what only its leader knows. Pure; any thread.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/result.h"
#include "metadata/state/view.h"

namespace walrus::leader {

struct OpenSegmentState {
  Offset high_watermark;
  Offset cursor;
  SyncPolicy default_fsync;  ///< for topics without a policy of their own
  std::string damage{};      ///< why records are missing; empty if none are
  Offset last_stable = high_watermark;
  std::string held_back_by{};     ///< the transactional id whose transaction begins at last_stable
  metadata::Version version = 0;  ///< of the leader's metadata; 0: not known
};
using OpenStateDone = std::move_only_function<void(Result<OpenSegmentState>)>;

struct PartitionState {
  metadata::PartitionPtr partition;
  OpenSegmentState open;  ///< the state of the partition's last segment

  /// kNotLeader unless the last segment in the view has the `epoch` whose leader gave `open`.
  static Result<PartitionState> in(const metadata::View& view, PartitionId id, Epoch epoch, OpenSegmentState open) {
    metadata::PartitionPtr found = view.find_partition(id);
    if (!found || found->last().epoch != epoch) return fail(ErrorCode::kNotLeader);
    return PartitionState{std::move(found), std::move(open)};
  }
};
using StateDone = std::move_only_function<void(Result<PartitionState>)>;

}  // namespace walrus::leader
