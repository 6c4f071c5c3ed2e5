// Copies the extra records of a reversal into the topic that keeps them (docs/internals/adr/0061). It runs on the
// leaders of that topic, one partition at a time, and reads the records from this cluster.
//
// Each append names the end that it expects, so another leader can simply continue. Failure: the copy is tried again,
// and an error is reported if it lasts. Loop thread only.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "io/flow.h"
#include "mirror/context.h"

namespace walrus::mirror {

class SetAsideCopier {
 public:
  SetAsideCopier(Context& context, std::string mirror) : context_(context), mirror_(std::move(mirror)) {}

  /// This shard leads the partition, whose progress has set_aside_from.
  void add(PartitionId partition);

 private:
  io::Flow<> run();
  /// The partition's progress. Null unless this node leads the partition and it still lacks records.
  metadata::MirrorProgressPtr unfinished(PartitionId id) const;
  /// Appends the next records. Gives the end that the partition had before.
  io::Flow<Result<Offset>> copy_some(metadata::MirrorProgressPtr progress);
  io::Flow<> report(metadata::MirrorProgress progress);

  Context& context_;
  const std::string mirror_;
  std::map<PartitionId, std::optional<io::TimePoint>> failing_since_;  // an entry for each unfinished partition
  io::RunningFlow running_;
};

}  // namespace walrus::mirror
