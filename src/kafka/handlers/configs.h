// Answers the requests that show and change the configs of topics.
#pragma once

#include "kafka/api.h"
#include "kafka/messages/configs.h"

namespace walrus::kafka {

/// A node has no configs: its settings are those of walrusd.
void answer_describe_configs(const Context& context, const Caller& caller, Kept<DescribeConfigsRequest> request,
                             Responder responder);

void answer_alter_configs(const Context& context, const Caller& caller, Kept<AlterConfigsRequest> request,
                          Responder responder);

void answer_incremental_alter_configs(const Context& context, const Caller& caller,
                                      Kept<IncrementalAlterConfigsRequest> request, Responder responder);

}  // namespace walrus::kafka
