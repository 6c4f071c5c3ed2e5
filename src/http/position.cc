#include "http/position.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>

#include "base/limits.h"
#include "protocol/typed_position.h"
#include "protocol/words.h"

namespace walrus::http {
namespace {

constexpr std::size_t kDateAndMinutes = std::string_view("2026-12-20T10:00").size();

std::optional<std::map<std::uint32_t, Offset>> parse_cursor(std::string_view text) {
  std::map<std::uint32_t, Offset> cursor;
  do {
    std::string_view pair = protocol::take_until(text, ',');
    const auto partition = protocol::parse_number(protocol::take_until(pair, ':'));
    const auto offset = protocol::parse_offset(pair);
    if (!partition || *partition >= limits::kMaxPartitions || !offset) return std::nullopt;
    if (!cursor.emplace(*partition, *offset).second) return std::nullopt;
  } while (!text.empty());
  return cursor;
}

}  // namespace

Result<TopicPosition> parse_topic_position(std::string_view parameter, std::string_view text) {
  if (auto cursor = parse_cursor(text)) return TopicPosition{.cursor = *std::move(cursor)};
  if (const auto count = text.starts_with('-') ? protocol::parse_number(text.substr(1)) : std::nullopt) {
    return TopicPosition{.before_end = count};
  }
  std::string typed(text);
  // The + of a time zone has become a blank if the client did not encode it.
  if (const auto blank = typed.find(' ', kDateAndMinutes); blank != std::string::npos) typed[blank] = '+';
  const Result<std::string> word = protocol::normalize_position(typed);
  const Result<protocol::Position> position = word ? protocol::parse_position(*word) : fail(word.error());
  if (position) return TopicPosition{.in_each = *position};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{}: '{}' is no offset, earliest, latest, -N, date (2026-12-20T10:00:00Z), @ with a Unix "
                          "time, or cursor (0:12,1:40)",
                          parameter, text.substr(0, limits::kMaxTopicNameBytes)));
}

}  // namespace walrus::http
