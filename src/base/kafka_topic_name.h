// Kafka's rule for the names of topics, which is stricter than that of the text protocol. Pure; any thread.
#pragma once

#include <algorithm>
#include <string_view>

#include "base/limits.h"

namespace walrus {

inline bool is_kafka_topic_name(std::string_view name) {
  const auto is_allowed = [](char c) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    return is_letter || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
  };
  return !name.empty() && name.size() <= limits::kMaxTopicNameBytes && name != "." && name != ".." &&
         std::ranges::all_of(name, is_allowed);
}

}  // namespace walrus
