#include "base/units.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>
#include <utility>

#include "base/text_encoding.h"

namespace walrus {
namespace {

constexpr double kLargestAmount = 0x1p60;

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

bool begins_with_number(std::string_view text) {
  return !text.empty() && (text.front() == '.' || (text.front() >= '0' && text.front() <= '9'));
}

/// Removes a number and the letters after it from the front of `text`.
std::optional<std::pair<double, std::string_view>> take_amount(std::string_view& text) {
  if (!begins_with_number(text)) return std::nullopt;
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, std::chars_format::fixed);
  if (error != std::errc{}) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  if (text.starts_with(' ')) text.remove_prefix(1);
  const std::string_view unit(text.begin(), std::ranges::find_if_not(text, is_letter));
  text.remove_prefix(unit.size());
  return std::pair(number, unit);
}

/// 0 for an unknown unit. "M" is one, since it may stand for months.
double milliseconds_in(std::string_view typed) {
  constexpr std::pair<std::string_view, double> kUnits[] = {
      {"second", 1e3}, {"minute", 60e3}, {"hour", 3'600e3}, {"day", 86'400e3}, {"week", 604'800e3}};
  std::string unit = lower_case(typed);
  if (unit == "ms") return 1;
  if (unit == "hr" || unit == "hrs") unit = "hour";
  if (unit.size() > 3 && unit.ends_with('s')) unit.pop_back();
  for (const auto& [name, milliseconds] : kUnits) {
    if (!unit.empty() && typed != "M" && name.starts_with(unit)) return milliseconds;
  }
  return 0;
}

}  // namespace

Result<std::uint64_t> parse_size(std::string_view text) {
  constexpr std::string_view kPrefixes = "kmgt";
  std::string typed = lower_case(text);
  if (!typed.starts_with('_') && !typed.ends_with('_') && !typed.contains("__")) std::erase(typed, '_');
  std::string_view rest = typed;
  if (const auto amount = take_amount(rest); amount && (rest.empty() || rest == "/s")) {
    auto [number, unit] = *amount;
    if (const std::size_t power = unit.empty() ? kPrefixes.size() : kPrefixes.find(unit[0]); power < kPrefixes.size()) {
      unit.remove_prefix(1);
      number *= std::pow(unit == "b" ? 1'000 : 1'024, power + 1);
      if (unit.starts_with('i')) unit.remove_prefix(1);
    }
    const bool is_fraction = number > 0 && number < 1;  // as 0 it might mean no limit
    if ((unit.empty() || unit == "b") && number <= kLargestAmount && !is_fraction) {
      return static_cast<std::uint64_t>(std::round(number));
    }
  }
  return fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is not a size such as 268435456, 256MiB or 1.5GB", text));
}

Result<std::uint64_t> parse_duration_ms(std::string_view text) {
  double total = 0;
  for (std::string_view rest = text; const auto amount = take_amount(rest);) {
    const double unit = milliseconds_in(amount->second);
    total += amount->first * unit;
    if (unit == 0 || total > kLargestAmount || (total > 0 && total < 1)) break;
    if (rest.empty()) return static_cast<std::uint64_t>(std::round(total));
    if (rest.starts_with(' ')) rest.remove_prefix(1);
  }
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("'{}' is not a duration such as 7d, 12h, 30min, 10s or 500ms", text));
}

Result<std::string> as_plain_number(std::string_view text, Unit unit) {
  const bool has_unit = begins_with_number(text) && is_letter(text.back());
  if (unit == Unit::kNone || !has_unit) return std::string(text);
  WALRUS_ASSIGN(const std::uint64_t number, unit == Unit::kBytes ? parse_size(text) : parse_duration_ms(text));
  if (unit != Unit::kSeconds) return std::to_string(number);
  if (number % 1'000 == 0) return std::to_string(number / 1'000);
  return fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is not a whole number of seconds", text));
}

}  // namespace walrus
