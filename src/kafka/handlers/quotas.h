// Handles the quota requests. The only quota is a user's `producer_byte_rate`, which limits the bytes per second that
// all of the user's connections to a node send and receive.
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/quotas.h"

namespace walrus::kafka {

void handle_describe_quotas(const Context&, const Caller&, const DescribeClientQuotasRequest&, Responder);
io::Flow<> handle_alter_quotas(const Context&, const Caller&, const AlterClientQuotasRequest&, Responder);

}  // namespace walrus::kafka
