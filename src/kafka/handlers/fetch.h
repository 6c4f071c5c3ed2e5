// Answers Fetch, ListOffsets and OffsetForLeaderEpoch.
//
// Fetch sessions are not kept: the session is always 0, at which clients name all partitions in each request.
#pragma once

#include "kafka/api.h"
#include "kafka/messages/fetch.h"

namespace walrus::kafka {

void answer_fetch(const Context& context, const Caller& caller, const FetchRequest& request, Responder responder);

void answer_list_offsets(const Context& context, const Caller& caller, Kept<ListOffsetsRequest> request,
                         Responder responder);

void answer_offset_for_leader_epoch(const Context& context, const Caller& caller,
                                    Kept<OffsetForLeaderEpochRequest> request, Responder responder);

}  // namespace walrus::kafka
