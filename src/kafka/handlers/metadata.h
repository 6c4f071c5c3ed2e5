// Handles Metadata and DescribeTopicPartitions: where the nodes are, and which node leads which partition.
//
// Any node serves any partition. So when a partition is writable but its leader is down or serves no Kafka clients,
// this node reports itself as the leader. It then forwards requests, or delays them until there is a leader.
//
// Metadata creates unknown topics if both the client and the node allow that.
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/metadata.h"

namespace walrus::kafka {

io::Flow<> handle_metadata(const Context& context, const Caller& caller, const MetadataRequest& request,
                           Responder responder);
io::Flow<> handle_describe_topic_partitions(const Context& context, const Caller& caller,
                                            const DescribeTopicPartitionsRequest& request, Responder responder);

}  // namespace walrus::kafka
