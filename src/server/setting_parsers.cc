#include "server/setting_parsers.h"

#include <algorithm>
#include <charconv>
#include <string_view>

namespace walrus::server::parsers {
namespace {

/// Removes TOML's digit separators, as in "1_000_000"; leaves anything else unchanged.
std::string without_separators(const std::string& text) {
  const bool framed = text.starts_with('_') || text.ends_with('_') || text.contains("__");
  std::string digits = text;
  if (!framed) std::erase(digits, '_');
  return digits;
}

}  // namespace

Result<std::uint64_t> parse_number(const std::string& text, std::uint64_t min_value, std::uint64_t max_value) {
  std::uint64_t number = 0;
  const std::string digits = without_separators(text);
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  const bool whole = error == std::errc{} && end == digits.data() + digits.size();
  if (whole && number >= min_value && number <= max_value) return number;
  const std::string range = max_value == std::numeric_limits<std::uint64_t>::max()
                                ? fmt::format("from {} up", min_value)
                                : fmt::format("{} to {}", min_value, max_value);
  return fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is not a whole number {}", text, range));
}

Assign port(std::uint16_t Config::* member) { return number(member, 0, 65535); }

Assign milliseconds(std::chrono::milliseconds Config::* member, std::uint64_t min_value) {
  return number(member, min_value, 86'400'000);
}

Assign seconds(std::chrono::seconds Config::* member) { return number(member, 0, 366ull * 86'400); }

Assign text(std::string Config::* member, bool may_be_empty) {
  return [=](Config& config, const std::string& value) -> Status {
    if (value.empty() && !may_be_empty) return fail(ErrorCode::kInvalidArgument, "must not be empty");
    config.*member = value;
    return {};
  };
}

std::string without_scheme(const std::string& text) {
  for (const std::string_view scheme : {"http://", "tcp://"}) {
    if (!lower_case(text).starts_with(scheme)) continue;
    const std::string rest = text.substr(scheme.size());
    return rest.ends_with('/') ? rest.substr(0, rest.size() - 1) : rest;
  }
  return text;
}

Assign host(std::string Config::* member, const std::string& port, bool may_be_empty) {
  return [=](Config& config, const std::string& value) -> Status {
    std::string name = without_scheme(value);
    if (name.starts_with('[') && name.ends_with(']')) name = name.substr(1, name.size() - 2);
    if (std::ranges::count(name, ':') == 1) {
      return fail(ErrorCode::kInvalidArgument, fmt::format("'{}' has a port in it; say that with {}", value, port));
    }
    if (name.empty() && !may_be_empty) return fail(ErrorCode::kInvalidArgument, "must not be empty");
    config.*member = std::move(name);
    return {};
  };
}

Assign bound(std::uint64_t Config::* member) {
  return [assign = number(member, 0, std::numeric_limits<std::int64_t>::max())](
             Config& config, const std::string& text) { return assign(config, text == "-1" ? "0" : text); };
}

Assign flag(bool Config::* member, bool when_on) {
  return [=](Config& config, const std::string& value) -> Status {
    const std::string word = lower_case(value);
    const bool off = word.empty() || word == "0" || word == "false" || word == "no" || word == "off";
    if (!off && word != "1" && word != "true" && word != "yes" && word != "on") {
      return fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is neither true nor false", value));
    }
    config.*member = off ? !when_on : when_on;
    return {};
  };
}

}  // namespace walrus::server::parsers
