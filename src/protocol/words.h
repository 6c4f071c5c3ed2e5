// The blanks and `name=value` words of a request's text. Views into what is passed; pure; any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"

namespace walrus::protocol {

std::string_view without_leading_blanks(std::string_view text);
std::string_view without_trailing_blanks(std::string_view text);

/// Consumes the next word of `text` and the blanks before it; empty when there is none.
std::string_view take_word(std::string_view& text);

/// Consumes `text` through its first `separator`, or all of it, and returns what precedes the separator.
inline std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view front = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(front.size() + 1, text.size()));
  return front;
}

/// One `name=value`.
struct Option {
  std::string_view name;
  std::string_view value;
};
/// Consumes the next word of `text`; nullopt at its end, kInvalidArgument when the word has no '='.
Result<std::optional<Option>> take_option(std::string_view& text);

/// kInvalidArgument for a word that is not expected there.
std::unexpected<Error> unknown_word(std::string_view word);

/// All of `text` as a decimal number, nothing else before or after it.
std::optional<std::uint64_t> parse_number(std::string_view text);
/// kInvalidArgument when `text` is not an offset.
Result<Offset> parse_offset(std::string_view text);
/// The value as a number; kInvalidArgument with the option's name and both bounds unless it is in [min, max].
Result<std::uint64_t> number_of(const Option& option, std::uint64_t min, std::uint64_t max);

}  // namespace walrus::protocol
