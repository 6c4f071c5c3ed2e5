#include "base/text_encoding.h"

#include <boost/locale/encoding_utf.hpp>
#include <gtest/gtest.h>

#include <random>

namespace walrus {
namespace {

using namespace std::string_literals;
namespace conv = boost::locale::conv;

TEST(TextEncoding, EveryCodePointComesOutOfUtf16AsBoostWritesIt) {
  std::u32string points = U"\n";
  for (char32_t point = 1; point <= 0x10FFFF; ++point) {
    if (point < 0xD800 || point > 0xDFFF) points.push_back(point);
  }
  std::string little = "\xFF\xFE";
  std::string big = "\xFE\xFF";
  for (const char16_t unit : conv::utf_to_utf<char16_t>(points)) {
    little += {static_cast<char>(unit), static_cast<char>(unit >> 8)};
    big += {static_cast<char>(unit >> 8), static_cast<char>(unit)};
  }
  const std::string expected = conv::utf_to_utf<char>(points);
  EXPECT_TRUE(to_utf8(little).value() == expected);
  EXPECT_TRUE(to_utf8(big).value() == expected);
  EXPECT_TRUE(is_utf8(expected));
}

TEST(TextEncoding, BrokenUtf16IsRefused) {
  for (const std::string& units : {"x"s, "\x00\xD8"s, "\x00\xDC"s, "\x00\xD8x\x00"s, "\x00\xDC\x00\xD8"s}) {
    const auto text = to_utf8("\xFF\xFEx\0"s + units);
    ASSERT_FALSE(text);
    EXPECT_EQ(text.error().code, ErrorCode::kInvalidArgument);
  }
}

TEST(TextEncoding, BytesAreUtf8WhenBoostSaysSo) {
  const std::string edges = "\x00\x7F\x80\x8F\x90\x9F\xA0\xBF\xC0\xC1\xC2\xDF\xE0\xED\xEF\xF0\xF4\xF5\xF8\xFF"s;
  std::mt19937 random(1);
  for (int round = 0; round < 100'000; ++round) {
    std::string bytes(random() % 6, '\0');
    for (char& byte : bytes) byte = edges[random() % edges.size()];
    const bool survives = conv::utf_to_utf<char>(conv::utf_to_utf<char32_t>(bytes)) == bytes;
    ASSERT_EQ(is_utf8(bytes), survives) << ::testing::PrintToString(bytes);
  }
}

}  // namespace
}  // namespace walrus
