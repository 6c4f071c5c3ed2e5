// Finds the offset that `earliest`, `latest` or a time stands for in a partition at this moment. The metadata have the
// partition's start and the latest time of each sealed segment; the leader reports the end, confirmed by a quorum;
// within a segment a holder searches its index.
//
// Errors: those of reads (kNotLeader, kUnavailable and the like are retriable). Loop thread only.
#pragma once

#include "leader/leader_client.h"
#include "protocol/read_requests.h"
#include "sealed/sealed_reader.h"

namespace walrus::broker {

class OffsetResolver {
 public:
  OffsetResolver(leader::LeaderClient& leader, sealed::SealedReader& reader) : leader_(leader), reader_(reader) {}

  /// A time stands for the first record that is not older, or the end. `done` may run before the call returns.
  void find(const metadata::PartitionInfo& partition, protocol::Position position, Isolation isolation,
            storage::OffsetDone done);

 private:
  void find_time(const metadata::PartitionInfo& partition, std::size_t segment, std::int64_t timestamp_ms,
                 storage::OffsetDone done);

  leader::LeaderClient& leader_;
  sealed::SealedReader& reader_;
};

}  // namespace walrus::broker
