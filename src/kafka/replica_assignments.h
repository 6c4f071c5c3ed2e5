// Manual replica assignments of CreateTopics and CreatePartitions. Walrus places each segment itself, so only their
// counts of partitions and replicas are used. They must be well-formed as in Kafka, but may name any node ids: scripts
// written for Kafka count their brokers from 0. Pure.
//
// Failure: kInvalidArgument, with the reason for the client.
#pragma once

#include <cstddef>
#include <span>

#include "base/result.h"
#include "kafka/messages/topics.h"

namespace walrus::kafka {

/// How many replicas each partition has. REQUIRES: there is an assignment.
Result<std::size_t> assigned_replicas(std::span<const CreateTopicsRequest::Assignment> assignments);

/// The same for `added` new partitions. REQUIRES: added > 0.
Result<std::size_t> assigned_replicas(std::span<const CreatePartitionsRequest::Assignment> assignments,
                                      std::size_t added);

}  // namespace walrus::kafka
