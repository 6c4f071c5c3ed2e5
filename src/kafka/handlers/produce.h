// Handles Produce.
//
// All batches are fully validated before any is written. acks=1 and acks=all mean the same: a quorum has the records on
// disk. With acks=0 there is no response, and a rejected batch closes the connection, as in Kafka.
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/produce.h"

namespace walrus::kafka {

void handle_produce(const Context& context, const Caller& caller, const ProduceRequest& request, Responder responder);

}  // namespace walrus::kafka
