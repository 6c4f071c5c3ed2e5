// Handles the admin requests about the cluster. Walrus places and moves partitions by itself, so it never reports that
// an election is needed.
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/cluster.h"

namespace walrus::kafka {

void handle_describe_cluster(const Context&, const Caller&, const DescribeClusterRequest&, Responder);
/// Describes the Raft group of the metadata.
io::Flow<> handle_describe_quorum(const Context&, const Caller&, const DescribeQuorumRequest&, Responder);
/// Describes this node's only data directory.
io::Flow<> handle_describe_log_dirs(const Context&, const Caller&, const DescribeLogDirsRequest&, Responder);
void handle_elect_leaders(const Context&, const Caller&, const ElectLeadersRequest&, Responder);

}  // namespace walrus::kafka
