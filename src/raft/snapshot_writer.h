// Writes a member's own snapshot while the member goes on. In one piece, a large state would delay the heartbeats for
// longer than an election timeout.
//
// Happy path: start(), and commit() once `on_ended` has run. The state goes to an unfinished file, a few megabytes at a
// time.
//
// Failure: commit() has the error. A large snapshot fails with kDiskFull before it takes the last space. Loop thread
// only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "io/file.h"
#include "io/flow.h"
#include "raft/disk_state.h"
#include "raft/state_machine.h"

namespace walrus::raft {

class SnapshotWriter {
 public:
  SnapshotWriter(io::Loop& loop, io::Disk& disk, DiskState& stored, io::Task on_ended)
      : loop_(loop), disk_(disk), stored_(stored), on_ended_(std::move(on_ended)) {}

  /// The snapshot in progress, without its data. Null unless a snapshot was started, and neither committed nor
  /// cancelled.
  const Snapshot* pending() const { return snapshot_ ? &*snapshot_ : nullptr; }
  void start(PendingSnapshot pending);
  bool ended() const { return outcome_.has_value(); }
  /// Makes the pending snapshot the newest one. REQUIRES: ended().
  Status commit();
  void cancel();

 private:
  io::Flow<> run(SnapshotSteps next_step);
  io::Flow<Status> write(SnapshotSteps next_step);
  /// Moves the snapshot's data to the end of the file.
  Status write_data();
  io::Flow<Status> sync();

  io::Loop& loop_;
  io::Disk& disk_;
  DiskState& stored_;
  io::Task on_ended_;
  std::optional<Snapshot> snapshot_;  // with the data that is not in the file
  std::shared_ptr<io::File> file_;
  std::uint64_t file_bytes_ = 0;  // bytes of data in the file
  std::uint32_t crc_ = 0;         // of the data in the file
  std::optional<Status> outcome_;
  io::Timer notice_;
  io::RunningFlow flow_;
};

}  // namespace walrus::raft
