// Which names a consumer group can have. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::metadata {

inline bool valid_consumer_group(std::string_view name, std::uint32_t level) {
  return name.empty() ? level_has(level, Feature::kUnnamedGroup) : name.size() <= kMaxConsumerGroupBytes;
}

}  // namespace walrus::metadata
