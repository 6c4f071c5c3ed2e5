// Handles DescribeUserScramCredentials and AlterUserScramCredentials.
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/security.h"

namespace walrus::kafka {

void handle_describe_scram_users(const Context& context, const Caller& caller,
                                 const DescribeUserScramCredentialsRequest& request, Responder responder);
io::Flow<> handle_alter_scram_users(const Context& context, const Caller& caller,
                                    const AlterUserScramCredentialsRequest& request, Responder responder);

}  // namespace walrus::kafka
