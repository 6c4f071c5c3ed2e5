// `name = value` on one line, with fewer rules than TOML: a value of letters, digits and `_-+.` needs no quotes, and in
// double quotes a backslash may precede any character. Version 0.1 read configuration files like this, and its files
// are still valid. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace walrus::settings {

struct PlainLine {
  std::string name;
  std::vector<std::string> values;  ///< one, or those of an array
};

/// None when `line` is something else.
std::optional<PlainLine> parse_plain_line(std::string_view line);

/// Empty, or a comment.
bool is_blank_line(std::string_view line);

}  // namespace walrus::settings
