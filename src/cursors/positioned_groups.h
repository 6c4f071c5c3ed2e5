// A group that was positioned before its first commit is stored as cursors that nobody has read with. They belong to
// the Kafka group of their name, so Kafka's DeleteGroups and the HTTP API delete them with it. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "io/flow.h"
#include "metadata/state/view.h"

namespace walrus::cursors {

/// By the group's name: the partitions in which it has an offset, ordered by topic and index.
using PositionedGroups = std::map<std::string, std::vector<metadata::PartitionPtr>, std::less<>>;

/// Scans all cursors, so a request calls it at most once. Leaves out the topics in which the name has readers or a work
/// queue. A consumer group may have the same name.
io::Flow<PositionedGroups> find_positioned_groups(io::Loop& loop, metadata::ViewPtr view);

}  // namespace walrus::cursors
