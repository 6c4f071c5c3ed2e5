// Changes the cluster-wide defaults of topic configs. Clients name them as broker configs: `log.retention.ms` is the
// default of `retention.ms`. Works on any node.
//
// Failure: those of call.h; kInvalidArgument and kRefused with the config and the reason; kUnsupported without
// Feature::kClusterDefaults.
#pragma once

#include <string_view>

#include "admin/call.h"
#include "admin/topic_defaults.h"
#include "admin/topics.h"

namespace walrus::admin {

bool can_be_cluster_wide(std::string_view broker_config);

/// A change that names the defaults in any way, under the names of broker configs.
Result<ConfigChange> as_broker_configs(const TopicChange& change);

io::Flow<Status> alter_cluster_defaults(Call call, ConfigChange change, TopicDefaults node_defaults);

}  // namespace walrus::admin
