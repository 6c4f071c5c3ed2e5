#include "mirror/credentials.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <tuple>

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

TEST(MirrorCredentials, AnOauthClientIsReadInTheFormsOfLibrdkafkaAndJava) {
  const std::string head =
      "security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=https://id/token\n";
  for (const char* rest :
       {"sasl.oauthbearer.method=oidc\nsasl.oauthbearer.client.id=copy\nsasl.oauthbearer.client.secret=s=1\n"
        "sasl.oauthbearer.scope=a b\nsasl.oauthbearer.extensions=logicalCluster=c1",
        "sasl.oauthbearer.client.credentials.client.id=copy\nsasl.oauthbearer.client.credentials.client.secret=s=1\n"
        "sasl.oauthbearer.scope=a b\nsasl.jaas.config=a.Module required extension_logicalCluster=\"c1\";",
        "sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer."
        "OAuthBearerLoginCallbackHandler\n"
        "sasl.jaas.config=a.Module required clientId='copy' clientSecret='s=1' scope='a b' "
        "extension_logicalCluster='c1';"}) {
    const auto read = parse_credentials(head + rest);
    ASSERT_TRUE(read) << read.error().message();
    EXPECT_EQ(std::tie(read->token_url, read->user, read->password, read->scope),
              std::tuple("https://id/token", "copy", "s=1", "a b"));
    EXPECT_EQ(read->extensions, (std::map<std::string, std::string>{{"logicalCluster", "c1"}}));
  }
  EXPECT_FALSE(parse_credentials(head + "sasl.oauthbearer.client.id=copy"));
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
