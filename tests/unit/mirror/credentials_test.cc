#include "mirror/credentials.h"

#include <gtest/gtest.h>

namespace walrus::mirror {
namespace {

TEST(MirrorCredentials, AreReadAsJavaClientsHaveThem) {
  const auto read = parse_credentials(
      "# old\r\nsecurity.protocol = sasl_ssl\r\nsasl.mechanism=PLAIN\r\n"
      "sasl.jaas.config=a.Module required \\\r\n  username=\"copy\" \\\r\n  password='a=b; c';");
  ASSERT_TRUE(read) << read.error().message();
  EXPECT_TRUE(read->tls);
  EXPECT_EQ(read->user, "copy");
  EXPECT_EQ(read->password, "a=b; c");
}

TEST(MirrorCredentials, ErrorsShowNoSecret) {
  for (const char* text :
       {"hunter", "hunter==", "security.protocol=hunter", "security.protocol=SSL\nsasl.password=hunter",
        "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=x password=\"hunter"}) {
    const auto read = parse_credentials(text);
    ASSERT_FALSE(read) << text;
    EXPECT_FALSE(read.error().message().contains("hunter")) << text;
  }
}

}  // namespace

}  // namespace walrus::mirror
