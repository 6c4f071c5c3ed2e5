// Handles Fetch, ListOffsets and OffsetForLeaderEpoch.
//
// Any node serves any partition, but two kinds of consumers are redirected. One that names its rack is sent to a
// replica there. One that reads the open segment with an old epoch is sent to the leader, if it supports KIP-951.
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/fetch.h"

namespace walrus::kafka {

void handle_fetch(const Context& context, const Caller& caller, const FetchRequest& request, Responder responder);

io::Flow<> handle_list_offsets(const Context& context, const Caller& caller, const ListOffsetsRequest& request,
                               Responder responder);

io::Flow<> handle_offset_for_leader_epoch(const Context& context, const Caller& caller,
                                          const OffsetForLeaderEpochRequest& request, Responder responder);

}  // namespace walrus::kafka
