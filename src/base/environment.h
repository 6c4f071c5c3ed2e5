// Values as people write them into environment files. Any thread.
#pragma once

#include <string>
#include <string_view>

namespace walrus {

/// Returns `text` without the quotes, blanks and line ends around it.
std::string without_quotes(std::string_view text);
/// The value of an environment variable, trimmed by without_quotes(); empty if it is not set.
std::string environment_value(const char* name);

}  // namespace walrus
