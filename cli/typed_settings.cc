#include "cli/typed_settings.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/text_encoding.h"
#include "base/units.h"
#include "cli/progress.h"
#include "protocol/words.h"

namespace walrus::cli {
namespace {

/// Under the older name 0 means no limit.
constexpr std::pair<std::string_view, std::string_view> kOlderNames[] = {
    {"retention_ms", "retention.ms"},
    {"retention_bytes", "retention.bytes"},
    {"retention_records", "walrus.retention.records"},
    {"max_bytes_per_second", "walrus.max.bytes.per.second"},
    {"segment_entries", "walrus.segment.records"},
    {"fsync", "walrus.fsync"}};

struct TypedSetting {
  std::string name;
  std::string value;
  std::string_view older_name = {};  ///< if that was typed
};

Unit unit_of_setting(std::string_view name) {
  if (name.ends_with(".ms")) return Unit::kMilliseconds;
  return name.contains("byte") ? Unit::kBytes : Unit::kNone;
}

Result<TypedSetting> parse_setting(std::string_view name, std::string_view value) {
  TypedSetting setting{.name = lower_case(name), .value = std::string(value)};
  const auto* const older =
      std::ranges::find(kOlderNames, setting.name, &std::pair<std::string_view, std::string_view>::first);
  std::ranges::replace_if(setting.name, [](char c) { return c == '_' || c == '-'; }, '.');
  if (older != std::end(kOlderNames)) setting = {std::string(older->second), setting.value, older->first};
  if (setting.name == "replication.factor") setting.name = "replicas";
  if (setting.name == "num.partitions") setting.name = "partitions";
  if (setting.name.empty() ||
      setting.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.") != std::string::npos) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is not the name of a setting", name));
  }
  const Result<std::string> plain = as_plain_number(setting.value, unit_of_setting(setting.name));
  if (!plain) return fail(ErrorCode::kInvalidArgument, fmt::format("{}: {}", name, plain.error().detail));
  setting.value = *plain;
  if (setting.value.starts_with('[') && setting.value.ends_with(']')) {
    setting.value = setting.value.substr(1, setting.value.size() - 2);
  }
  for (std::size_t at = 0; (at = setting.value.find(", ", at)) != std::string::npos;) setting.value.erase(at + 1, 1);
  if (setting.value.find_first_of(" \t\r\n") == std::string::npos) return setting;
  return fail(ErrorCode::kInvalidArgument, fmt::format("{}: '{}' has a blank", name, value));
}

std::string short_duration(std::uint64_t ms) {
  constexpr std::pair<std::uint64_t, const char*> kUnits[] = {
      {86'400'000, "d"}, {3'600'000, "h"}, {60'000, "min"}, {1'000, "s"}};
  for (const auto& [unit_ms, name] : kUnits) {
    if (ms >= unit_ms) return fmt::format("{:.4g}{}", static_cast<double>(ms) / static_cast<double>(unit_ms), name);
  }
  return fmt::format("{}ms", ms);
}

}  // namespace

Status add_typed_setting(TopicSettings& to, std::string_view name, std::string_view value) {
  WALRUS_ASSIGN(TypedSetting setting, parse_setting(name, value));
  if (!setting.older_name.empty() && setting.value == "0") setting.value = "-1";
  if (to.try_emplace(setting.name, setting.value).first->second == setting.value) return {};
  return fail(ErrorCode::kInvalidArgument, setting.name + " is given twice");
}

Result<std::string> request_words(std::span<const std::string> typed) {
  std::string words;
  for (const std::string_view word : typed) {
    const std::size_t equals = word.find('=');
    if (equals == std::string_view::npos) {
      return fail(ErrorCode::kInvalidArgument, fmt::format("the option '{}' is not NAME=VALUE", word));
    }
    WALRUS_ASSIGN(const TypedSetting setting, parse_setting(word.substr(0, equals), word.substr(equals + 1)));
    const bool stays = !setting.older_name.empty() && !setting.value.empty() && setting.value != "-1";
    words += fmt::format(" {}={}", stays ? setting.older_name : setting.name, setting.value);
  }
  return words;
}

std::string request_words(const TopicSettings& settings) {
  std::string words;
  for (const auto& [name, value] : settings) words += fmt::format(" {}={}", name, value);
  return words;
}

std::string with_meaning(std::string_view name, const std::string& value) {
  const Unit unit = unit_of_setting(name);
  if (unit == Unit::kNone) return value;
  const auto number = protocol::parse_number(value);
  if (value == "-1" || number >= INT64_MAX) return value + " (no limit)";
  if (!number || (unit == Unit::kBytes && *number < 1'000)) return value;
  return fmt::format("{} ({})", value,
                     unit == Unit::kBytes ? as_bytes(static_cast<double>(*number)) : short_duration(*number));
}

}  // namespace walrus::cli
