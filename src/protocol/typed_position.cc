#include "protocol/typed_position.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <optional>

#include "protocol/words.h"

namespace walrus::protocol {
namespace {

constexpr std::string_view kDigits = "0123456789";

/// A number of at least `min_value` is a time in this unit; a lower one is in a larger unit. Seconds since 1970 reach
/// the minimum for milliseconds in the year 5138, and milliseconds have been above it since 1973.
struct Unit {
  std::int64_t min_value;
  std::int64_t per_millisecond;
};
constexpr std::array kTimeUnits = {Unit{100'000'000'000'000'000, 1'000'000}, Unit{100'000'000'000'000, 1'000},
                                   Unit{100'000'000'000, 1}};

bool is_number(std::string_view text) {
  return !text.empty() && text.find_first_not_of(kDigits) == std::string_view::npos;
}

/// Parses and removes exactly `digits` leading digits.
std::optional<int> take_number(std::string_view& text, std::size_t digits) {
  if (text.size() < digits || !is_number(text.substr(0, digits))) return std::nullopt;
  int number = 0;
  std::from_chars(text.data(), text.data() + digits, number);
  text.remove_prefix(digits);
  return number;
}

bool take(std::string_view& text, std::string_view one_of) {
  if (text.empty() || one_of.find(text.front()) == std::string_view::npos) return false;
  text.remove_prefix(1);
  return true;
}

/// The digits after a decimal point. Those after the third are ignored.
std::optional<int> take_milliseconds(std::string_view& text) {
  const std::size_t digits = std::min(text.find_first_not_of(kDigits), text.size());
  if (digits == 0) return std::nullopt;
  int milliseconds = 0;
  for (std::size_t i = 0; i < 3; ++i) milliseconds = milliseconds * 10 + (i < digits ? text[i] - '0' : 0);
  text.remove_prefix(digits);
  return milliseconds;
}

std::optional<std::chrono::sys_days> take_date(std::string_view& text) {
  const auto year = take_number(text, 4);
  if (!year || !take(text, "-")) return std::nullopt;
  const auto month = take_number(text, 2);
  if (!month || !take(text, "-")) return std::nullopt;
  const auto day = take_number(text, 2);
  if (!day) return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::year(*year), std::chrono::month(static_cast<unsigned>(*month)),
                                         std::chrono::day(static_cast<unsigned>(*day))};
  if (!date.ok()) return std::nullopt;
  return std::chrono::sys_days(date);
}

/// "10:00", "10:00:00", "10:00:00.5"
std::optional<std::chrono::milliseconds> take_time(std::string_view& text) {
  const auto hour = take_number(text, 2);
  if (!hour || *hour > 23 || !take(text, ":")) return std::nullopt;
  const auto minute = take_number(text, 2);
  if (!minute || *minute > 59) return std::nullopt;
  std::chrono::milliseconds time = std::chrono::hours(*hour) + std::chrono::minutes(*minute);
  if (!take(text, ":")) return time;
  const auto second = take_number(text, 2);
  if (!second || *second > 59) return std::nullopt;
  time += std::chrono::seconds(*second);
  if (!take(text, ".,")) return time;
  const auto milliseconds = take_milliseconds(text);
  if (!milliseconds) return std::nullopt;
  return time + std::chrono::milliseconds(*milliseconds);
}

/// Nothing, "Z", "+01:00", "+0100" or "+01"
std::optional<std::chrono::minutes> take_utc_offset(std::string_view& text) {
  if (text.empty() || take(text, "Zz")) return std::chrono::minutes(0);
  const bool west = text.front() == '-';
  if (!take(text, "+-")) return std::nullopt;
  const auto hours = take_number(text, 2);
  if (!hours || *hours > 23) return std::nullopt;
  take(text, ":");
  const auto minutes = text.empty() ? std::optional(0) : take_number(text, 2);
  if (!minutes || *minutes > 59) return std::nullopt;
  const std::chrono::minutes offset = std::chrono::hours(*hours) + std::chrono::minutes(*minutes);
  return west ? -offset : offset;
}

std::optional<std::int64_t> milliseconds_of_date(std::string_view text) {
  const auto date = take_date(text);
  if (!date) return std::nullopt;
  std::chrono::milliseconds time = date->time_since_epoch();
  if (take(text, "Tt ")) {
    const auto hours = take_time(text);
    const auto utc_offset = hours ? take_utc_offset(text) : std::nullopt;
    if (!utc_offset) return std::nullopt;
    time += *hours - *utc_offset;
  }
  if (!text.empty()) return std::nullopt;
  return time.count();
}

/// True for "20261220" and the like. Read as seconds or milliseconds, they would be in another year.
bool looks_like_a_date(std::string_view digits) {
  if (digits.size() != 8 && digits.size() != 12 && digits.size() != 14) return false;
  const std::string date = fmt::format("{}-{}-{}", digits.substr(0, 4), digits.substr(4, 2), digits.substr(6, 2));
  return digits >= "1990" && digits < "2100" && milliseconds_of_date(date);
}

std::optional<std::int64_t> milliseconds_of_number(std::string_view text) {
  const std::string_view whole = text.substr(0, text.find('.'));
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(whole.data(), whole.data() + whole.size(), number);
  if (!is_number(whole) || error != std::errc() || looks_like_a_date(whole)) return std::nullopt;
  std::string_view fraction = text.substr(whole.size());
  const auto part = take(fraction, ".") ? take_milliseconds(fraction) : std::optional(0);
  if (!part || !fraction.empty()) return std::nullopt;
  const auto unit = std::ranges::find_if(kTimeUnits, [number](const Unit& known) { return number >= known.min_value; });
  return unit == kTimeUnits.end() ? number * 1'000 + *part : number / unit->per_millisecond;
}

}  // namespace

Result<std::string> normalize_position(std::string_view text) {
  std::string word(text);
  std::ranges::transform(word, word.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
  if (word == "beginning" || word == "start" || word == "oldest") return "earliest";
  if (word == "end" || word == "newest") return "latest";
  if (word == "earliest" || word == "latest" || is_number(text)) return word;
  const bool marked = text.starts_with('@');
  const std::string_view time = text.substr(marked ? 1 : 0);
  auto milliseconds = milliseconds_of_date(time);
  if (!milliseconds && marked) milliseconds = milliseconds_of_number(time);
  if (milliseconds && *milliseconds >= 0) return fmt::format("@{}", *milliseconds);
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("'{}' is no position in a topic: write an offset, earliest, latest, a date (@2026-12-20, "
                          "@2026-12-20T10:00:00+01:00) or seconds or milliseconds since 1970 (@1797760800)",
                          text));
}

Result<std::int64_t> parse_typed_time(std::string_view text) {
  if (text == "latest") return INT64_MAX;
  const auto position = normalize_position((text.starts_with('@') ? "" : "@") + std::string(text));
  const auto ms = position ? parse_number(std::string_view(*position).substr(1)) : std::nullopt;
  if (ms && *ms <= INT64_MAX) return static_cast<std::int64_t>(*ms);
  return fail(ErrorCode::kInvalidArgument, "write a time such as 2026-12-20T10:00:00Z, seconds since 1970, or latest");
}

}  // namespace walrus::protocol
