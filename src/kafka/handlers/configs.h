// Handles the requests that describe and alter the configs of topics and groups, and that describe this node's configs.
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/configs.h"

namespace walrus::kafka {

io::Flow<> handle_describe_configs(const Context&, const Caller&, const DescribeConfigsRequest&, Responder);
io::Flow<> handle_alter_configs(const Context&, const Caller&, const AlterConfigsRequest&, Responder);
io::Flow<> handle_incremental_alter_configs(const Context&, const Caller&, const IncrementalAlterConfigsRequest&,
                                            Responder);
void handle_list_config_resources(const Context&, const Caller&, const ListConfigResourcesRequest&, Responder);

}  // namespace walrus::kafka
