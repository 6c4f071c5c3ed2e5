#include "base/text_encoding.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>

namespace walrus {
namespace {

using namespace std::string_view_literals;

enum class ByteOrder { kLittle, kBig };

// The client library reads certificate files through this file, and builds without Boost.
constexpr char32_t kFirstHighSurrogate = 0xD800;
constexpr char32_t kFirstLowSurrogate = 0xDC00;
constexpr char32_t kLastCodePoint = 0x10FFFF;
/// The least code point that UTF-8 writes with 0, 1, 2 and 3 continuation bytes.
constexpr std::array<char32_t, 4> kLeastWith = {0, 0x80, 0x800, 0x10000};

bool is_high_surrogate(char32_t unit) { return unit >= kFirstHighSurrogate && unit < kFirstLowSurrogate; }
bool is_low_surrogate(char32_t unit) { return unit >= kFirstLowSurrogate && unit < 0xE000; }
bool is_surrogate(char32_t unit) { return is_high_surrogate(unit) || is_low_surrogate(unit); }

void append_utf8(std::string& text, char32_t point) {
  constexpr std::array<char32_t, 4> kLeadMark = {0, 0xC0, 0xE0, 0xF0};
  auto more = static_cast<std::size_t>(std::ranges::upper_bound(kLeastWith, point) - kLeastWith.begin() - 1);
  text.push_back(static_cast<char>(kLeadMark[more] | point >> (6 * more)));
  while (more-- > 0) text.push_back(static_cast<char>(0x80 | (point >> (6 * more) & 0x3F)));
}

Result<std::string> from_utf16(std::string_view bytes, ByteOrder order) {
  const auto broken = [] { return fail(ErrorCode::kInvalidArgument, "broken UTF-16; save it as UTF-8"); };
  const auto take_unit = [&] {
    const auto first = static_cast<std::uint8_t>(bytes[0]);
    const auto second = static_cast<std::uint8_t>(bytes[1]);
    bytes.remove_prefix(2);
    return static_cast<char32_t>(order == ByteOrder::kLittle ? second << 8 | first : first << 8 | second);
  };
  if (bytes.size() % 2 != 0) return broken();
  std::string text;
  while (!bytes.empty()) {
    char32_t point = take_unit();
    if (is_high_surrogate(point) && !bytes.empty()) {
      const char32_t low = take_unit();
      if (!is_low_surrogate(low)) return broken();
      point = 0x10000 + ((point - kFirstHighSurrogate) << 10 | (low - kFirstLowSurrogate));
    }
    if (is_surrogate(point)) return broken();
    append_utf8(text, point);
  }
  return text;
}

Result<std::string> decode(std::string_view bytes) {
  if (bytes.starts_with("\xEF\xBB\xBF"sv)) return std::string(bytes.substr(3));
  if (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv)) {
    return fail(ErrorCode::kInvalidArgument, "UTF-32 is not understood; save it as UTF-8");
  }
  if (bytes.starts_with("\xFF\xFE"sv)) return from_utf16(bytes.substr(2), ByteOrder::kLittle);
  if (bytes.starts_with("\xFE\xFF"sv)) return from_utf16(bytes.substr(2), ByteOrder::kBig);
  // Without a mark: text begins with a character of ASCII, and has no zero otherwise.
  if (bytes.size() >= 2 && bytes[0] != 0 && bytes[1] == 0) return from_utf16(bytes, ByteOrder::kLittle);
  if (bytes.size() >= 2 && bytes[0] == 0 && bytes[1] != 0) return from_utf16(bytes, ByteOrder::kBig);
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
    const auto lead = static_cast<std::uint8_t>(bytes.front());
    const auto marks = static_cast<std::size_t>(std::countl_one(lead));
    const std::size_t size = std::max<std::size_t>(marks, 1);
    if (marks == 1 || size > kLeastWith.size() || size > bytes.size()) return false;
    char32_t point = lead & (0x7FU >> marks);
    for (const char next : bytes.substr(1, size - 1)) {
      if ((static_cast<std::uint8_t>(next) & 0xC0) != 0x80) return false;
      point = point << 6 | (static_cast<std::uint8_t>(next) & 0x3FU);
    }
    if (point < kLeastWith[size - 1] || point > kLastCodePoint || is_surrogate(point)) return false;
    bytes.remove_prefix(size);
  }
  return true;
}

}  // namespace walrus
