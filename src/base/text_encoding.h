// Text files as editors and shells save them. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace walrus {

/// As UTF-8 without a byte-order mark, lines ended by \n or \r\n. Bytes in an encoding that cannot be detected are left
/// alone. kInvalidArgument for UTF-32 and broken UTF-16.
Result<std::string> to_utf8(std::string_view bytes);

bool is_utf8(std::string_view bytes);

/// Changes only ASCII letters.
std::string lower_case(std::string_view text);
std::string upper_case(std::string_view text);
/// Escapes control characters (a line feed as \x0a), to show text from a client in a log or a table.
std::string printable(std::string_view text);

}  // namespace walrus
