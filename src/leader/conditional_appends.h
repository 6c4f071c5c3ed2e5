// Checks the conditions of a batch before a PartitionLeader appends it: its producer's sequence and transaction, its
// token, and the end that it expects. Loop thread only.
#pragma once

#include "leader/append_conditions.h"
#include "metadata/metadata_client.h"
#include "producers/partition_producers.h"
#include "replication/segment_leader.h"
#include "transactions/participant.h"

namespace walrus::leader {

class PartitionLeader;

class ConditionalAppends {
 public:
  /// This object is a member of `owner`. The other references live as long.
  ConditionalAppends(const PartitionLeader& owner, metadata::MetadataClient& metadata,
                     replication::SegmentLeader& leader, producers::PartitionProducers& producers,
                     transactions::Participant& transactions)
      : owner_(owner), metadata_(metadata), leader_(leader), producers_(producers), transactions_(transactions) {}

  /// True if the batch was handled without being appended: refused, or found in the partition. Then `done` is used up.
  Result<bool> refuse_or_deduplicate(const AppendConditions& conditions, replication::SegmentLeader::AppendDone& done);

 private:
  void refuse(Error verdict, replication::SegmentLeader::AppendDone done);

  const PartitionLeader& owner_;
  metadata::MetadataClient& metadata_;
  replication::SegmentLeader& leader_;
  producers::PartitionProducers& producers_;
  transactions::Participant& transactions_;
};

}  // namespace walrus::leader
