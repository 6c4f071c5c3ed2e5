// The table of topic settings: Kafka's topic configs, and Walrus's own. It has their names, aliases, types, defaults,
// bounds and documentation, and says which of them have an effect. Pure; any thread.
#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "metadata/state/partitions/topics.h"
#include "protocol/topic_options.h"

namespace walrus::admin {

/// With the numbers of Kafka's protocol.
enum class ConfigType : std::int8_t {
  kUnknown = 0,
  kBoolean = 1,
  kString = 2,
  kInt = 3,
  kLong = 5,
  kDouble = 6,
  kList = 7,
};

/// What DescribeConfigs says about a config besides its value.
struct ConfigHelp {
  std::string_view documentation = {};
  /// For a topic's or group's config: the broker config that is its default in Kafka; empty if there is none.
  std::string_view broker_name = {};
};

struct KnownConfig {
  enum class Effect : std::uint8_t { kActs, kNone };

  std::string_view name;
  ConfigType type;
  std::string value;  ///< the default
  ConfigHelp help;
  std::int64_t min = std::numeric_limits<std::int64_t>::min();
  std::int64_t max = std::numeric_limits<std::int64_t>::max();
  std::string_view choices = {};  ///< with commas between; empty: any
  bool retired = false;           ///< removed in Kafka 4: accepted, and shown only where it is set
  Effect effect = Effect::kNone;
  std::string_view alias = {};  ///< its older name, under which 0 means no limit
  std::string_view flag = {};   ///< the setting of walrusd that gives new topics their default
};

/// Sorted by name.
std::span<const KnownConfig> known_configs();
const KnownConfig* find_config(std::string_view name);

/// The settings that `options` has under their aliases, with their names and values of today.
metadata::TopicConfigs configs_of_aliases(const protocol::TopicOptions& options);

/// Normalizes any value that Kafka accepts to the form that Kafka shows. kInvalidArgument says why a value is invalid,
/// or suggests the closest config for an unknown name.
Result<std::string> check_config(std::string_view name, std::string_view value);
Result<std::string> check_value(const KnownConfig& config, std::string_view value);

/// The items of a value of the type kList, each once, trimmed.
std::vector<std::string_view> list_items(std::string_view value);

}  // namespace walrus::admin
