// A node's settings and limits, presented as Kafka broker configs. Pure.
#pragma once

#include <vector>

#include "admin/topic_configs.h"
#include "kafka/api.h"
#include "kafka_protocol/configs.h"

namespace walrus::kafka {

/// `is_default` marks values that are the same on every Walrus node.
std::vector<admin::TopicConfig> broker_configs(const Context& context);

/// Where the value comes from. `if_set` is the source of a value that is no default.
ConfigSource source_of(const admin::TopicConfig& config, ConfigSource if_set);

/// A setting that Kafka does not have is listed only where it is set.
bool is_hidden(const admin::TopicConfig& config);

}  // namespace walrus::kafka
