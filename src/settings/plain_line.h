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

/// Nullopt when `line` does not have this form.
std::optional<PlainLine> parse_plain_line(std::string_view line);

/// True if the line is empty or only a comment.
bool is_blank_line(std::string_view line);

}  // namespace walrus::settings
