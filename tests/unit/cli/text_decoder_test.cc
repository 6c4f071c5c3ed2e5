#include "cli/text_decoder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace walrus::cli {
namespace {

using namespace std::string_view_literals;

/// The decoder's output when `bytes` arrive in pieces of size `piece`; "error: …" if it cannot decode them.
std::string decoded(std::string_view bytes, std::size_t piece, bool binary = false) {
  TextDecoder text(binary);
  std::string to;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(piece, bytes.size()))) {
    if (!text.feed(bytes.substr(0, piece), to)) return "error: " + text.error();
  }
  return text.finish(to) ? to : "error: " + text.error();
}

TEST(TextDecoder, WhatAMarkSaysIsBelievedHoweverTheBytesCome) {
  for (const std::size_t piece : {1U, 2U, 3U, 5U, 100U}) {
    EXPECT_EQ(decoded("\xef\xbb\xbf"
                      "ab\n",
                      piece),
              "ab\n");
    EXPECT_EQ(decoded("\xff\xfe"
                      "a\0\xe4\0\xac\x20\x3d\xd8\x00\xde\n\0"sv,
                      piece),
              "aä€😀\n");
    EXPECT_EQ(decoded("\xfe\xff\0a\0\xe4\x20\xac\xd8\x3d\xde\x00\0\n"sv, piece), "aä€😀\n");
  }
}

TEST(TextDecoder, BytesWithoutAMarkPassAsTheyAre) {
  for (const std::string_view bytes :
       {""sv, "a"sv, "\xef"sv, "\xef\xbb"sv, "\xff"sv, "\xff\xd8\xff\0"sv, "\0\0\0\0\0\0\0\0\0"sv, "a\0b\0"sv}) {
    for (const std::size_t piece : {1U, 100U}) EXPECT_EQ(decoded(bytes, piece), bytes);
  }
}

TEST(TextDecoder, BinaryBytesPassWhateverTheyLookLike) {
  for (const std::string_view bytes : {"\xef\xbb\xbfx"sv, "\xff\xfe\0"sv, "\xff\xfe\0\0"sv, "a\0b\0c\0d\0e\0"sv}) {
    EXPECT_EQ(decoded(bytes, 1, true), bytes);
  }
}

TEST(TextDecoder, WhatItDoesNotUnderstandIsNamed) {
  using ::testing::HasSubstr;
  EXPECT_THAT(decoded("\xff\xfe\0\0a\0\0\0"sv, 100), HasSubstr("UTF-32"));
  EXPECT_THAT(decoded("t\0e\0x\0t\0\n\0"sv, 100), HasSubstr("iconv -f UTF-16LE -t UTF-8"));
  EXPECT_THAT(decoded("\0t\0e\0x\0t\0\n"sv, 100), HasSubstr("iconv -f UTF-16BE -t UTF-8"));
  EXPECT_EQ(decoded("\xff\xfe"
                    "a\0\x3d\xd8x\0"sv,
                    100),
            "error: broken UTF-16");
  EXPECT_EQ(decoded("\xff\xfe\x00\xde"sv, 100), "error: broken UTF-16");
  EXPECT_EQ(decoded("\xff\xfe"
                    "a"sv,
                    100),
            "error: UTF-16 that ends within a character");
}

}  // namespace
}  // namespace walrus::cli
