// What stats/ takes from a shard from time to time. On the loop of the broker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/counters.h"
#include "metadata/state/view.h"

namespace walrus::broker {

class Broker;

/// The open segment of a partition that this node leads.
struct OpenSegment {
  PartitionId partition;
  SegmentId segment;
  Offset end;
  std::uint64_t bytes = 0;
  std::map<std::string, std::uint64_t> leases = {};  ///< records on lease, by work queue

  friend bool operator==(const OpenSegment&, const OpenSegment&) = default;
};

struct ShardSample {
  Counters counters;  ///< since the last sample
  std::vector<OpenSegment> segments = {};
  std::size_t next_page = 0;  ///< 0 after the last page
};

/// Samples the open segments whose leaders are active, and those of the `idle` partitions, which may have to be read
/// from disk. Active segments come in pages, so that the loop serves clients in between. The first `page` is 0.
ShardSample take_sample(Broker& broker, const std::vector<PartitionId>& idle, NodeId self, std::size_t page);

}  // namespace walrus::broker
