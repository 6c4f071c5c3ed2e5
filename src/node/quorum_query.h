// Gets the progress of the Raft group's members from the Raft leader, which alone knows it. Node loop thread only.
#pragma once

#include "io/transport.h"
#include "kafka/api.h"
#include "raft/status.h"

namespace walrus::node {

/// `own`: the status of this node. kUnavailable while it knows no leader.
void query_quorum(const raft::Metrics& own, io::Transport& transport, kafka::QuorumDone done);

/// The response to QUORUM; kNotLeader unless this node is the Raft leader.
Result<io::Message> quorum_response(const raft::Metrics& own);

}  // namespace walrus::node
