#include "base/text_encoding.h"

#include <fmt/core.h>

#include <algorithm>
#include <bit>

#include "base/unicode.h"

namespace walrus {
namespace {

using namespace std::string_view_literals;

Result<std::string> from_utf16(std::string_view bytes, std::endian order) {
  std::string text;
  if (append_utf16(text, bytes, order) == bytes.size()) return text;
  return fail(ErrorCode::kInvalidArgument, "broken UTF-16; save it as UTF-8");
}

Result<std::string> decode(std::string_view bytes) {
  if (bytes.starts_with("\xEF\xBB\xBF"sv)) return std::string(bytes.substr(3));
  if (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv)) {
    return fail(ErrorCode::kInvalidArgument, "UTF-32 is not understood; save it as UTF-8");
  }
  if (bytes.starts_with("\xFF\xFE"sv)) return from_utf16(bytes.substr(2), std::endian::little);
  if (bytes.starts_with("\xFE\xFF"sv)) return from_utf16(bytes.substr(2), std::endian::big);
  // Without a byte-order mark: text begins with an ASCII character, so a zero byte there means UTF-16.
  if (bytes.size() >= 2 && bytes[0] != 0 && bytes[1] == 0) return from_utf16(bytes, std::endian::little);
  if (bytes.size() >= 2 && bytes[0] == 0 && bytes[1] != 0) return from_utf16(bytes, std::endian::big);
  return std::string(bytes);
}

}  // namespace

Result<std::string> to_utf8(std::string_view bytes) {
  WALRUS_ASSIGN(std::string text, decode(bytes));
  if (!text.contains('\n')) std::ranges::replace(text, '\r', '\n');
  return text;
}

bool is_utf8(std::string_view bytes) {
  while (!bytes.empty()) {
    if (!take_code_point(bytes)) return false;
  }
  return true;
}

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

std::string upper_case(std::string_view text) {
  std::string upper(text);
  for (char& c : upper) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return upper;
}

std::string printable(std::string_view text) {
  std::string shown;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    shown += byte < 0x20 || byte == 0x7f ? fmt::format("\\x{:02x}", byte) : std::string(1, c);
  }
  return shown;
}

}  // namespace walrus
