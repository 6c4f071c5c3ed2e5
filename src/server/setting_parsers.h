// How the text of a setting becomes a member of Config, for each kind of value. An error names the valid values.
#pragma once

#include <fmt/ranges.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/text_encoding.h"
#include "server/config.h"

namespace walrus::server::parsers {

using Assign = std::function<Status(Config&, const std::string&)>;

/// Takes TOML's digit separators, as in "1_000_000".
Result<std::uint64_t> parse_number(const std::string& text, std::uint64_t min_value, std::uint64_t max_value);
/// Turns a pasted URL such as "http://host:6000/" into "host:6000". Other schemes have a meaning, and are kept.
std::string without_scheme(const std::string& text);

/// `Member` is an integer, an id or a duration.
template <class Member>
Assign number(Member Config::* member, std::uint64_t min_value,
              std::uint64_t max_value = std::numeric_limits<std::uint64_t>::max()) {
  return [=](Config& config, const std::string& text) -> Status {
    WALRUS_ASSIGN(const std::uint64_t value, parse_number(text, min_value, max_value));
    config.*member = static_cast<Member>(value);
    return {};
  };
}

Assign port(std::uint16_t Config::* member);
/// Accepts up to a day.
Assign milliseconds(std::chrono::milliseconds Config::* member, std::uint64_t min_value);
/// Accepts up to a year.
Assign seconds(std::chrono::seconds Config::* member);
/// Accepts a limit. Both 0 and Kafka's -1 mean no limit.
Assign bound(std::uint64_t Config::* member);
Assign text(std::string Config::* member, bool may_be_empty = false);
/// A host's name or address; `port` is the flag where its port belongs.
Assign host(std::string Config::* member, const std::string& port, bool may_be_empty = false);
/// A switch is on unless its value says off; `when_on` is the value of `member` when it is on.
Assign flag(bool Config::* member, bool when_on);

/// One of the words, in any case; each stands for a value of `member`.
template <class Member>
Assign one_of(Member Config::* member, std::vector<std::pair<std::string, Member>> words) {
  return [=](Config& config, const std::string& value) -> Status {
    for (const auto& [word, meaning] : words) {
      if (word != lower_case(value)) continue;
      config.*member = meaning;
      return {};
    }
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("'{}' is none of {}", value, fmt::join(std::views::keys(words), ", ")));
  };
}

}  // namespace walrus::server::parsers
