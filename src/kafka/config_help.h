// What DescribeConfigs says about a config besides its value. Pure; any thread.
#pragma once

#include <string_view>

namespace walrus::kafka {

struct ConfigHelp {
  std::string_view name;
  std::string_view documentation;
  /// Of a topic's or group's config: the broker config that is its default in Kafka; empty if there is none.
  std::string_view broker_name = {};
};

/// By the config's name or its broker name. Null for a name that only an earlier version has accepted.
const ConfigHelp* find_config_help(std::string_view name);

}  // namespace walrus::kafka
