// Reads the start offsets of a source's share group.
//
// Failure: as in source_connection.h; kUnsupported for a source without share groups' offsets. Loop thread only.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "io/flow.h"
#include "kafka_protocol/share.h"
#include "metadata/state/view.h"
#include "mirror/source_connection.h"

namespace walrus::mirror {

using SharePartition = kafka::DescribeShareGroupOffsetsResponse::Partition;

struct SourceShareGroup {
  kafka::KafkaError error = kafka::KafkaError::kNone;
  /// The offsets in the group's topics that this cluster has. Offset 0 also stands for the start of a partition.
  std::vector<std::pair<metadata::PartitionPtr, SharePartition>> offsets = {};
  std::vector<std::string> warnings = {};  ///< each is shown after the group's name
};

io::Flow<Result<SourceShareGroup>> read_share_group(SourceConnection& coordinator, const metadata::View& view,
                                                    const std::string& group);

}  // namespace walrus::mirror
