#include "http_client/url.h"

#include <gtest/gtest.h>

namespace walrus::http_client {
namespace {

TEST(Url, LeavesOutTheUsualPort) {
  EXPECT_EQ(Url::parse("https://[::1]:443/").value().authority, "[::1]");
  EXPECT_EQ(Url::parse("HTTP://Example.org:443/A/").value().authority, "example.org:443");
}

TEST(Url, HasNoUserOrQuery) {
  for (const char* text : {"https://a@b", "https://a/?b", "https://a:0", "ftp://a", "https://", "https://a b"}) {
    EXPECT_FALSE(Url::parse(text)) << text;
  }
}

TEST(Url, EncodesAQuery) { EXPECT_EQ(query_text({{"b", "1 &/"}, {"a", "ü"}}), "a=%C3%BC&b=1%20%26%2F"); }

}  // namespace
}  // namespace walrus::http_client
