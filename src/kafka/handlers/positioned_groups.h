// A group that was positioned before its first consumer has started is stored as cursors that nobody has read with.
// Kafka's admin requests show it as a classic group without members. Loop thread only.
#pragma once

#include <string>
#include <vector>

#include "cursors/positioned_groups.h"
#include "kafka/api.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

using cursors::find_positioned_groups;
using cursors::PositionedGroups;

/// Deletes the group's cursors or work queues. Gives the error of any partition. It is one change, so it goes on when
/// the client disconnects.
io::Flow<KafkaError> forget_in_partitions(const Context& context, const std::string& group,
                                          const std::vector<metadata::PartitionPtr>& partitions);

}  // namespace walrus::kafka
