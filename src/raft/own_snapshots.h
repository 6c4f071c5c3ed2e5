// The snapshots that a member takes of its own state: begins one when it is due (snapshot_schedule.h), and makes it the
// newest when it is written (snapshot_writer.h). Loop thread only.
#pragma once

#include <cstdint>
#include <utility>

#include "base/result.h"
#include "io/file.h"
#include "io/loop.h"
#include "raft/consensus_options.h"
#include "raft/disk_state.h"
#include "raft/snapshot_schedule.h"
#include "raft/snapshot_writer.h"
#include "raft/state_machine.h"

namespace walrus::raft {

class OwnSnapshots {
 public:
  /// `on_written` should lead to save_if_due().
  OwnSnapshots(io::Loop& loop, io::Disk& disk, DiskState& stored, const ConsensusOptions& options, io::Task on_written)
      : stored_(stored),
        schedule_(options.snapshot_threshold, options.snapshot_trailing_bytes),
        writer_(loop, disk, stored, std::move(on_written)) {}

  SnapshotSchedule& schedule() { return schedule_; }
  /// True when a snapshot has become the newest one. Without space, the snapshot is put off.
  Result<bool> save_if_due(const AppliedState& applied);
  /// Gives up the snapshot in progress.
  void cancel() { writer_.cancel(); }

 private:
  DiskState& stored_;
  SnapshotSchedule schedule_;
  SnapshotWriter writer_;
};

}  // namespace walrus::raft
