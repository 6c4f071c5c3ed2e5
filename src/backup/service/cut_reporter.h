// Tells the cluster where this shard's partitions ended when a checkpoint began.
//
// The cut is the high watermark just before the leader sees the command. So it includes all that was acknowledged
// before the command, and no batch or marker that a later decision allowed: no transaction is torn. A topic that
// is being deleted gets no later checkpoint, so its cut includes the appends in flight. Loop thread only.
#pragma once

#include "backup/service/uploader.h"

namespace walrus::backup {

class CutReporter {
 public:
  CutReporter(const Context& context, const ShardParts& shard);

 private:
  io::Flow<> catch_up();
  void take_cuts(const metadata::View& before, const metadata::View& next);
  io::Flow<> report(metadata::Version checkpoint, metadata::Cuts cuts, metadata::Cuts uncommitted);
  io::Flow<> propose(metadata::Version checkpoint, metadata::Cuts cuts);
  /// Nothing before the cut can still be replaced by other records.
  bool is_settled(const metadata::Cuts::value_type& cut) const;

  const Context& context_;
  const ShardParts& shard_;
  metadata::MetadataClient::Subscription subscription_;
  io::RunningFlow start_;
  io::RunningFlow report_;
};

}  // namespace walrus::backup
