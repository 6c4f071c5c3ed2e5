// Lists of nodes for the replicas of partitions. Walrus places each segment itself, so only the counts of partitions
// and replicas are used. The lists must be well-formed as in Kafka. In CreateTopics and CreatePartitions they may name
// any node ids: scripts written for Kafka count their brokers from 0. Pure.
//
// Failure: kInvalidArgument, with the reason for the client.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "base/result.h"
#include "kafka_protocol/topics.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

/// How many replicas each partition has. REQUIRES: there is an assignment.
Result<std::size_t> assigned_replicas(std::span<const CreateTopicsRequest::Assignment> assignments);

/// How many replicas each of the `added` new partitions has. REQUIRES: added > 0.
Result<std::size_t> assigned_replicas(std::span<const CreatePartitionsRequest::Assignment> assignments,
                                      std::size_t added);

/// Checks the list of a reassignment, which must name nodes of the cluster. They need not be up.
Status check_assigned_nodes(const metadata::View& view, std::span<const std::int32_t> nodes);

}  // namespace walrus::kafka
