#include "oidc/claims.h"

#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include <string>

namespace walrus::oidc {
namespace {

using testing::HasSubstr;

/// The user and groups, or the error.
std::string claimed(std::string_view more, Settings settings = {}, std::int64_t now_ms = 1'000) {
  settings.issuer = "i";
  settings.audience = "a";
  const Jwt token{.claims = parse_json(fmt::format(R"({{"iss": "i", "aud": "a", "sub": "s", "exp": 60, {}}})", more))};
  const auto user = user_of_access_token(token, settings, now_ms);
  return user ? fmt::format("{} {}", user->name, fmt::join(user->groups, ",")) : user.error().detail;
}

TEST(Claims, HaveGroupsInTheFormsOfProviders) {
  EXPECT_EQ(claimed(R"("g": ["b", "a", "b"])", {.groups_claim = "g"}), "oidc:s Group:a,Group:b");
  EXPECT_EQ(claimed(R"("g": "a b")", {.groups_claim = "g"}), "oidc:s Group:a b");
  EXPECT_EQ(claimed(R"("scope": "b a")", {.groups_claim = "scope"}), "oidc:s Group:a,Group:b");
  EXPECT_EQ(claimed(R"("r": {"g": ["a"]})", {.groups_claim = "r.g"}), "oidc:s Group:a");
  EXPECT_EQ(claimed(R"("https://a.example/g": ["a"])", {.groups_claim = "https://a.example/g"}), "oidc:s Group:a");
  EXPECT_EQ(claimed(R"("r": 1)", {.groups_claim = "r.g"}), "oidc:s ");
}

TEST(Claims, NeverLoseAGroup) {
  EXPECT_THAT(claimed(R"("g": ["a", 1])", {.groups_claim = "g"}), HasSubstr("no list of names"));
  EXPECT_THAT(claimed(R"("g": {"a": "b"})", {.groups_claim = "g"}), HasSubstr("no list of names"));
  EXPECT_THAT(claimed(R"("_claim_names": {"g": "src1"})", {.groups_claim = "g"}), HasSubstr("does not list them"));
}

TEST(Claims, AllowSkewOnlyAtTheBeginning) {
  EXPECT_EQ(claimed(R"("nbf": 31)"), "oidc:s ");
  EXPECT_THAT(claimed(R"("nbf": 32)"), HasSubstr("not valid yet"));
  EXPECT_EQ(claimed(R"("nbf": -1e300)", {}, 59'999), "oidc:s ");
  EXPECT_THAT(claimed(R"("nbf": 0)", {}, 60'000), HasSubstr("expired"));
}

TEST(Claims, NameAUserWhoCanBeTrustedAndLogged) {
  EXPECT_EQ(claimed(R"("email": "ü@x", "email_verified": true)", {.user_claim = "email"}), "oidc:ü@x ");
  EXPECT_THAT(claimed(R"("email": "a@x", "email_verified": "false")", {.user_claim = "email"}),
              HasSubstr("not verified"));
  EXPECT_THAT(claimed(R"("n": "a\nb")", {.user_claim = "n"}), HasSubstr("control characters"));
}

TEST(Claims, TellIdTokensFromAccessTokens) {
  for (const char* more : {R"("typ": "ID")", R"("token_use": "id")", R"("nonce": "n")"})
    EXPECT_THAT(claimed(more), HasSubstr("ID token"));
  EXPECT_EQ(claimed(R"("nonce": "n", "typ": "Bearer")"), "oidc:s ");
}

TEST(Claims, MayBeNestedDeeply) {
  EXPECT_THAT(claimed(R"("g": )" + std::string(12'000, '[') + std::string(12'000, ']'), {.groups_claim = "g"}),
              HasSubstr("no list"));
}

}  // namespace
}  // namespace walrus::oidc
