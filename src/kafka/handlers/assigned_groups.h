// Handles the heartbeats and descriptions of consumer groups (KIP-848) and share groups (KIP-932).
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/assigned_groups.h"

namespace walrus::kafka {

io::Flow<> handle_consumer_group_heartbeat(const Context&, const Caller&, const ConsumerGroupHeartbeatRequest&,
                                           Responder);
io::Flow<> handle_share_group_heartbeat(const Context&, const Caller&, const ShareGroupHeartbeatRequest&, Responder);
io::Flow<> handle_consumer_group_describe(const Context&, const Caller&, const GroupDescribeRequest&, Responder);
io::Flow<> handle_share_group_describe(const Context&, const Caller&, const GroupDescribeRequest&, Responder);

}  // namespace walrus::kafka
