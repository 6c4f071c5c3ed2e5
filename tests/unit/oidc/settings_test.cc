#include "oidc/settings.h"

#include <gmock/gmock.h>

#include <utility>

#include "oidc/discovery.h"

namespace walrus::oidc {
namespace {

TEST(OidcSettings, NameWhatIsMissingOrWithoutEffect) {
  const std::string url = "https://a.example/realms/b%20c";
  EXPECT_TRUE(check_settings({.issuer = url, .audience = "a", .client_id = "c", .console_url = url}));
  const std::pair<Settings, const char*> cases[] = {
      {{.groups_claim = "g"}, "need --oidc-issuer"},
      {{.issuer = url}, "needs --oidc-audience"},
      {{.issuer = url, .audience = "a", .user_prefix = "group:"}, "name groups so"},
      {{.issuer = url, .audience = "a", .user_prefix = "User:"}, "leave out User:"},
      {{.issuer = url + std::string(kDiscoveryPath), .audience = "a"}, "leave out"},
      {{.issuer = url, .audience = "a", .keys_file = "/missing"}, "--oidc-keys-file: /missing"},
      {{.issuer = url, .audience = "a", .console_url = url}, "needs --oidc-client-id"},
      {{.issuer = url, .audience = "a", .client_id = "a", .console_url = url}, "must differ"},
      {{.issuer = url, .audience = "a", .client_id = "c", .console_url = url, .scopes = "openid,email"}, "blanks"}};
  for (const auto& [settings, words] : cases) {
    const Status checked = check_settings(settings);
    EXPECT_THAT(checked ? "" : checked.error().detail, testing::HasSubstr(words));
  }
}

TEST(OidcSettings, AllowPlainHttpOnlyOnLoopback) {
  for (const char* url : {"http://localhost:1", "http://127.0.0.2/a?b", "http://[::1]:1/"})
    EXPECT_TRUE(parse_endpoint(url)) << url;
  for (const char* url :
       {"http://127.0.0.1.example/", "http://localhost@a.example", "javascript:a", "https://a/\r\n"}) {
    EXPECT_FALSE(parse_endpoint(url)) << url;
  }
  EXPECT_FALSE(parse_discovery(R"({"issuer": "https://a", "jwks_uri": "http://127.0.0.1/"})", {.issuer = "https://a"}));
}

}  // namespace
}  // namespace walrus::oidc
