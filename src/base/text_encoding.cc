#include "base/text_encoding.h"

#include <boost/locale/encoding_utf.hpp>

#include <algorithm>
#include <cstdint>

namespace walrus {
namespace {

using namespace std::string_view_literals;

enum class ByteOrder { kLittle, kBig };

Result<std::string> from_utf16(std::string_view bytes, ByteOrder order) {
  std::u16string units;
  units.reserve(bytes.size() / 2);
  for (std::size_t i = 0; i + 1 < bytes.size(); i += 2) {
    const auto first = static_cast<std::uint8_t>(bytes[i]);
    const auto second = static_cast<std::uint8_t>(bytes[i + 1]);
    units.push_back(static_cast<char16_t>(order == ByteOrder::kLittle ? second << 8 | first : first << 8 | second));
  }
  try {
    if (bytes.size() % 2 == 0) return boost::locale::conv::utf_to_utf<char>(units, boost::locale::conv::stop);
  } catch (const boost::locale::conv::conversion_error&) {  // said below
  }
  return fail(ErrorCode::kInvalidArgument, "broken UTF-16; save it as UTF-8");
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
  try {
    boost::locale::conv::utf_to_utf<char32_t>(bytes.data(), bytes.data() + bytes.size(), boost::locale::conv::stop);
    return true;
  } catch (const boost::locale::conv::conversion_error&) {
    return false;
  }
}

}  // namespace walrus
