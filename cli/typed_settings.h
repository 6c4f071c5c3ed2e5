// The settings of topics as people type them, and as a node takes them. Pure.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"

namespace walrus::cli {

/// By Kafka's names, and "partitions" and "replicas"; with plain numbers. An empty value asks for the default.
using TopicSettings = std::map<std::string, std::string>;

/// Takes names in any case, with any of . _ - between their words, the older names, and values with units.
Status add_typed_setting(TopicSettings& to, std::string_view name, std::string_view value);
/// Of words NAME=VALUE. An older name stays, since it is checked more strictly and older nodes know it.
Result<std::string> request_words(std::span<const std::string> typed);
/// " NAME=VALUE" for each.
std::string request_words(const TopicSettings& settings);

/// "604800000 (7d)", if the name is that of a duration or a size.
std::string with_meaning(std::string_view name, const std::string& value);

}  // namespace walrus::cli
