// Asks the cluster to seal a segment that this node leads but must not append to any more: the node was restarted, its
// disk failed, or no quorum responds. The replica that the request names as recoverer finds the end
// (controller/failover.h).
//
// The request is a compare-and-set (BeginSeal), so repeating it does no harm, even if the controller makes the same
// request. One request for a partition is in flight at a time; a caller that still needs it asks again. Loop thread
// only.
//
// A failover adds work to the replicas. So only a few at a time are requested for lack of a quorum, and more as those
// succeed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>

#include "io/callback_guard.h"
#include "io/loop.h"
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
  /// As ask(), for a segment whose replicas do not respond. Does nothing while too many such failovers have not ended.
  void ask_for_lack_of_quorum(PartitionId partition, Epoch epoch, io::TimePoint now);

  static constexpr std::size_t kFirstLimit = 64;

 private:
  void count_ended_failovers(io::TimePoint now);

  metadata::MetadataClient& metadata_;
  const NodeId self_;
  std::set<PartitionId> in_flight_;
  std::map<PartitionId, Epoch> without_quorum_;  // requested, and the next segment is not open yet
  std::size_t limit_ = kFirstLimit;              // of without_quorum_
  std::uint64_t counted_version_ = 0;
  io::TimePoint last_ended_{};
  io::CallbackGuard guard_;
};

}  // namespace walrus::leader
