// A position in a topic, as users write it (protocol/typed_position.h).
#pragma once

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/units.h"
#include "client/answer.h"
#include "protocol/typed_position.h"
#include "protocol/words.h"

namespace walrus::cli {

/// When it last was "21:00", "21:00:30+01:00" or "@9:30". "9:30" is not taken, since it looks like a partition's
/// offset.
inline std::optional<std::uint64_t> latest_time_of_day(std::string_view text, std::uint64_t now_ms) {
  constexpr std::uint64_t kDayMs = 86'400'000;
  const bool is_marked = text.starts_with('@');
  text.remove_prefix(is_marked ? 1 : 0);
  const auto once =
      protocol::normalize_position(fmt::format("1970-01-02T{}{}", is_marked && text.find(':') == 1 ? "0" : "", text));
  const auto once_ms = once ? protocol::parse_number(std::string_view(*once).substr(1)) : std::nullopt;
  if (!once_ms || *once_ms > now_ms) return std::nullopt;
  return now_ms - (now_ms - *once_ms) % kDayMs;
}

/// In the protocol's form; kInvalidRequest when the text is not a position. "-1h" is an hour ago by this machine's
/// clock.
inline client::Result<std::string> parse_position(std::string_view text) {
  const auto now_ms =
      static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1));
  const bool is_relative = text.starts_with('-') || text.starts_with("@-");
  if (const auto ago_ms = parse_duration_ms(text == "now" ? "0s"
                                            : is_relative ? text.substr(text.find('-') + 1)
                                                          : "")) {
    return "@" + std::to_string(now_ms - std::min(now_ms, *ago_ms));
  }
  if (const Result<std::string> position = protocol::normalize_position(text)) return *position;
  if (const auto time_ms = latest_time_of_day(text, now_ms)) return "@" + std::to_string(*time_ms);
  return client::invalid_request(fmt::format(
      "'{}' is no position in a topic: write an offset, earliest, latest, -{} for that long ago, a time in UTC "
      "(21:00, 2026-12-20) or in a zone (@2026-12-20T10:00:00+01:00), or seconds or milliseconds since 1970 "
      "(@1797760800)",
      text, parse_duration_ms(text) ? text : "1h"));
}

/// As parse_position(), but offsets by partition, such as 0:12,1:40, stay as they are for the node to check. A text
/// that may be both a time of day and a partition's offset is refused.
inline client::Result<std::string> parse_position_or_list(std::string_view text) {
  const std::size_t colon = text.find(':');
  if (colon == std::string_view::npos || text.find_first_not_of("0123456789:,") != std::string_view::npos) {
    return parse_position(text);
  }
  const std::string marked = fmt::format("@{}", text);
  const std::string_view first = text.substr(0, colon);
  const std::string_view rest = text.substr(colon + 1);
  client::Result<std::string> time = parse_position(marked);
  if (!time || (first == "0" && rest.size() == 2 && !rest.starts_with('0'))) return std::string(text);
  if (first.starts_with('0') || rest.starts_with('0') || rest.contains(':')) return time;
  return client::invalid_request(
      fmt::format("'{}' can be a time, or an offset in partition {}. For the time, write {}. For the offset, write {} "
                  "and add --partition {}",
                  text, first, marked, rest, first));
}

}  // namespace walrus::cli
