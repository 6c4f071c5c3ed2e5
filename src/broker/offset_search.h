// Finds offsets in a partition for clients that track their own: the start, the end, the first record at or after a
// time. kNotLeader stands for all errors after which the client may retry. Loop thread of the partition's shard only.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "broker/partition_queue.h"
#include "broker/partition_reader.h"
#include "io/flow_set.h"

namespace walrus::broker {

class OffsetSearches {
 public:
  using Done = std::move_only_function<void(PartitionReader::FoundList)>;

  /// Runs the searches, a few at a time. None begins once `client`, if there is one, has expired. `context` outlives
  /// this object.
  void start(const QueueContext& context, std::vector<OffsetQuery> queries, PartitionReader::SearchClient client,
             Done done);

 private:
  io::Flow<PartitionReader::FoundList> search_all(const QueueContext& context, std::vector<OffsetQuery> queries,
                                                  PartitionReader::SearchClient client);
  io::Flow<> search(const QueueContext& context, const OffsetQuery& query, Result<PartitionReader::Found>& found);

  std::size_t in_flight_ = 0;  // searches; this also bounds flows_
  io::FlowSet flows_;
};

}  // namespace walrus::broker
