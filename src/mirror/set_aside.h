// Copies the extra records of a reversal into the topic that keeps them (docs/internals/adr/0061). It runs on the
// leaders of that topic, one partition at a time, and reads the records from this cluster.
//
// Each append names the end that it expects, so another leader simply goes on. Failure: it is tried again, and reported
// if it lasts. Loop thread only.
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
  /// Null unless this node leads it, and it still lacks records.
  metadata::MirrorProgressPtr unfinished(PartitionId id) const;
  /// Appends the next records. Gives the end that the partition had before.
  io::Flow<Result<Offset>> copy_some(metadata::MirrorProgressPtr progress);
  io::Flow<> report(metadata::MirrorProgress progress);

  Context& context_;
  const std::string mirror_;
  std::map<PartitionId, std::optional<io::TimePoint>> failing_since_;  // of each partition that is left
  io::RunningFlow running_;
};

}  // namespace walrus::mirror
