// Handles the requests that create, delete and change topics. Any node accepts them.
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/topics.h"

namespace walrus::kafka {

io::Flow<> handle_create_topics(const Context& context, const Caller& caller, const CreateTopicsRequest& request,
                                Responder responder);

io::Flow<> handle_delete_topics(const Context& context, const Caller& caller, const DeleteTopicsRequest& request,
                                Responder responder);

io::Flow<> handle_create_partitions(const Context& context, const Caller& caller,
                                    const CreatePartitionsRequest& request, Responder responder);

io::Flow<> handle_delete_records(const Context& context, const Caller& caller, const DeleteRecordsRequest& request,
                                 Responder responder);

}  // namespace walrus::kafka
