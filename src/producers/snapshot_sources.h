// Where a node gets a producer snapshot if its own is missing or lags: from another node, from the bucket, or by
// beginning with an empty one. Loop thread only.
#pragma once

#include <optional>

#include "io/flow.h"
#include "producers/context.h"
#include "producers/producer_snapshot.h"

namespace walrus::producers {

struct PeerSnapshot {
  std::optional<ProducerSnapshot> latest = {};
  bool may_come_later = false;  ///< a node that is up has not responded, or is still working on its snapshot
};
/// Asks the nodes that are up for a snapshot that reaches `min_end`, until one leaves little to read.
io::Flow<PeerSnapshot> ask_peers(const Context& context, metadata::PartitionPtr partition, Offset min_end);

/// Where a rebuild without a snapshot begins to read. Before it, the log is gone or the producers have expired.
struct RebuildStart {
  LogPosition position;
  metadata::Version horizon = 0;                    ///< see ProducerTable
  const metadata::SegmentInfo* uploaded = nullptr;  ///< the bucket has a snapshot with this segment
};
RebuildStart rebuild_start(const Context& context, const metadata::PartitionInfo& partition);

/// The bucket's snapshot, as of start.position. kCorrupt if it is damaged. REQUIRES: start.uploaded.
io::Flow<Result<ProducerSnapshot>> download_snapshot(const Context& context, RebuildStart start);

}  // namespace walrus::producers
