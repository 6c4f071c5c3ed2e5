// Asks the cluster to seal a segment that this node leads but must not append to any more: the node was restarted, its
// disk failed, or no quorum responds. The replica that the request names as recoverer finds the end
// (controller/failover.h).
//
// The request is a compare-and-set (BeginSeal), so repeating it does no harm, even if the controller makes the same
// request. One request for a partition is in flight at a time; a caller that still needs it asks again. Loop thread
// only.
#pragma once

#include <set>
#include <string_view>

#include "io/callback_guard.h"
#include "metadata/metadata_client.h"

namespace walrus::leader {

class SealRequests {
 public:
  SealRequests(metadata::MetadataClient& metadata, NodeId self) : metadata_(metadata), self_(self) {}

  enum class Recoverer {
    kSelf,     ///< this node, whose replica is sound
    kAnother,  ///< another replica that is up
  };
  /// False if no replica can be the recoverer now. REQUIRES: this node leads the segment.
  bool ask(PartitionId partition, Epoch epoch, Recoverer recoverer, std::string_view why);

 private:
  metadata::MetadataClient& metadata_;
  const NodeId self_;
  std::set<PartitionId> in_flight_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::leader
