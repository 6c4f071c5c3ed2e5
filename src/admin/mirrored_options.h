// The options of a topic for which Kafka has no config, on their way from one Walrus to the mirror of another. The
// source gives them as one config, to a DescribeConfigs that asks for it by name. Pure; any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include "admin/topic_configs.h"
#include "admin/topics.h"
#include "base/result.h"

namespace walrus::admin {

inline constexpr std::string_view kOptionsConfig = "walrus.options";

/// Its value has the syntax of ALTER: "fsync=always retention_records=1000 …".
TopicConfig options_config(const metadata::TopicInfo& topic);

/// The change that gives `copy` the options in `value`; nothing if it has them already. With `keeps_deleted` its
/// retention never shrinks.
Result<std::optional<TopicChange>> change_to_options(const metadata::TopicInfo& copy, std::string_view value,
                                                     bool keeps_deleted);

/// The name of an option that differs between the two, and that a mirror would set back; empty if there is none.
std::string_view changed_mirrored_option(const metadata::TopicInfo& before, const metadata::TopicInfo& after,
                                         bool keeps_deleted);

/// The retention limit that keeps more. 0 means no limit.
constexpr std::uint64_t longer_retention(std::uint64_t one, std::uint64_t other) {
  return one == 0 || other == 0 ? 0 : std::max(one, other);
}

}  // namespace walrus::admin
