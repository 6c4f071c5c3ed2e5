// A group that was positioned before its first consumer has started is stored as cursors that nobody has read with.
// Kafka's admin requests show it as a classic group without members. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "kafka/api.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

/// By the group's name: the partitions in which it has an offset, ordered by topic and index.
using PositionedGroups = std::map<std::string, std::vector<metadata::PartitionPtr>, std::less<>>;

/// Scans all cursors, so a request calls it at most once. Leaves out the topics in which the name has readers or a work
/// queue. A consumer group may have the same name.
io::Flow<PositionedGroups> find_positioned_groups(const Context& context, metadata::ViewPtr view);

/// Deletes the group's cursors or work queues. Gives the error of any partition. It is one change, so it goes on when
/// the client disconnects.
io::Flow<KafkaError> forget_in_partitions(const Context& context, const std::string& group,
                                          const std::vector<metadata::PartitionPtr>& partitions);

}  // namespace walrus::kafka
