// Proposes the progress of the partitions of one mirror that a shard copies, many in one command, one command at a
// time.
//
// Failure: what the view does not show is proposed again. Loop thread only.
#pragma once

#include <map>
#include <string>

#include "io/flow.h"
#include "mirror/context.h"
#include "mirror/partition_copy.h"

namespace walrus::mirror {

using Copies = std::map<PartitionId, CopyPtr>;

class Reporter {
 public:
  /// `copies` outlives the reporter, which removes the partitions that were deleted or promoted from it.
  Reporter(Context& context, std::string mirror, Copies& copies);

  /// Begins a round of reports at once, and waits until it has succeeded or failed.
  io::Flow<> flush();

 private:
  io::Flow<> run();
  /// Adds reports from partition `from` on, until the command is full. Returns the partition to continue with; nothing
  /// after the last one.
  std::optional<PartitionId> add_reports(PartitionId from, metadata::ChangeMirror::Report& to);

  Context& context_;
  const std::string mirror_;
  Copies& copies_;
  std::uint64_t begun_ = 0;  // the number of rounds begun
  std::uint64_t ended_ = 0;
  bool wanted_ = false;
  io::Signal wake_;
  io::Signal round_ended_;
  io::RunningFlow running_;
};

}  // namespace walrus::mirror
