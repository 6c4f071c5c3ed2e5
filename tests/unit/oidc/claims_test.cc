#include "oidc/claims.h"

#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace walrus::oidc {
namespace {

using testing::HasSubstr;

/// The user and groups, or the error.
std::string claimed(std::string_view more, Settings settings = {}, std::int64_t now_ms = 1'000) {
  settings.issuer = "i";
  settings.audiences = {"a", "b"};
  const Jwt token{.claims = parse_json(fmt::format(R"({{"iss": "i", "aud": "a", "sub": "s", "exp": 60, {}}})", more))};
  const auto user = user_of_access_token(token, settings, now_ms);
  return user ? fmt::format("{} {}", user->name, fmt::join(user->groups, ",")) : user.error().detail;
}

TEST(Claims, HaveGroupsInTheFormsOfProviders) {
  EXPECT_EQ(claimed(R"("g": ["b", "a", "b"])", {.groups_claim = "g"}), "oidc:s Group:a,Group:b");
  EXPECT_EQ(claimed(R"("g": "a")", {.groups_claim = "g"}), "oidc:s Group:a");
  EXPECT_EQ(claimed(R"("g": ["a b"])", {.groups_claim = "g"}), "oidc:s Group:a b");
  EXPECT_EQ(claimed(R"("g": [])", {.groups_claim = "g"}), "oidc:s ");
  EXPECT_EQ(claimed(R"("scope": "b a")", {.groups_claim = "scope"}), "oidc:s Group:a,Group:b");
  EXPECT_EQ(claimed(R"("r": {"g": ["a"]})", {.groups_claim = "r.g"}), "oidc:s Group:a");
  EXPECT_EQ(claimed(R"("https://a.example/g": ["a"])", {.groups_claim = "https://a.example/g"}), "oidc:s Group:a");
}

TEST(Claims, AreFoundByAPathWhoseNamesHaveDots) {
  EXPECT_EQ(claimed(R"("k.io": {"n": "a"})", {.groups_claim = "k.io.n"}), "oidc:s Group:a");
  EXPECT_EQ(claimed(R"("r": {"k": {}, "k.s.e": {"g": ["a"]}})", {.groups_claim = "r.k.s.e.g"}), "oidc:s Group:a");
  EXPECT_EQ(claimed(R"("k.io": {"n": "u"})", {.user_claim = "k.io.n"}), "oidc:u *");
  EXPECT_THAT(claimed(R"("r.g": [], "r": {"g": ["a"]})", {.groups_claim = "r.g"}), HasSubstr("several claims"));
}

TEST(Claims, LeaveGroupsUnknownUnlessTheyListThem) {
  for (const char* more : {R"("x": 1)", R"("r": 1)", R"("r": [])", R"("r": {})", R"("r": {"g": null})"}) {
    EXPECT_EQ(claimed(more, {.groups_claim = "r.g"}), "oidc:s *") << more;
  }
  EXPECT_EQ(claimed(R"("groups": ["a"])"), "oidc:s *");
  EXPECT_EQ(claimed(R"("g": "a b")", {.groups_claim = "g"}), "oidc:s *,Group:a b");
  EXPECT_EQ(claimed(R"("g": "a,b")", {.groups_claim = "g"}), "oidc:s *,Group:a,b");
  EXPECT_EQ(claimed(R"("g": ["*"])", {.groups_claim = "g"}), "oidc:s Group:*");
}

TEST(Claims, NeverLoseAGroup) {
  EXPECT_THAT(claimed(R"("g": ["a", 1])", {.groups_claim = "g"}), HasSubstr("no list of names"));
  EXPECT_THAT(claimed(R"("g": {"a": "b"})", {.groups_claim = "g"}), HasSubstr("no list of names"));
  EXPECT_THAT(claimed(R"("_claim_names": {"g": "src1"})", {.groups_claim = "g"}), HasSubstr("does not list them"));
  EXPECT_THAT(claimed(R"("_claim_names": {"r": "src1"})", {.groups_claim = "r.g"}), HasSubstr("does not list them"));
  EXPECT_THAT(claimed(R"("hasgroups": true)", {.groups_claim = "groups"}), HasSubstr("does not list them"));
  EXPECT_EQ(claimed(R"("hasgroups": true, "_claim_names": {"ro": "s"}, "roles": [])", {.groups_claim = "roles"}),
            "oidc:s ");
}

TEST(Claims, AllowSkewOnlyAtTheBeginning) {
  EXPECT_EQ(claimed(R"("nbf": 31)"), "oidc:s *");
  EXPECT_THAT(claimed(R"("nbf": 32)"), HasSubstr("not valid yet"));
  EXPECT_EQ(claimed(R"("nbf": -1e300)", {}, 59'999), "oidc:s *");
  EXPECT_THAT(claimed(R"("nbf": 0)", {}, 60'000), HasSubstr("expired"));
}

TEST(Claims, NameAUserWhoCanBeTrustedAndLogged) {
  EXPECT_EQ(claimed(R"("email": "ü@x", "email_verified": true)", {.user_claim = "email"}), "oidc:ü@x *");
  EXPECT_THAT(claimed(R"("email": "a@x")", {.user_claim = "email"}), HasSubstr("not verified"));
  EXPECT_THAT(claimed(R"("email": "a@x", "email_verified": "false")", {.user_claim = "email"}),
              HasSubstr("not verified"));
  EXPECT_THAT(claimed(R"("n": "a\nb")", {.user_claim = "n"}), HasSubstr("control characters"));
}

TEST(Claims, TellIdTokensFromAccessTokens) {
  for (const char* more : {R"("typ": "ID")", R"("token_use": "id")", R"("nonce": "n")"})
    EXPECT_THAT(claimed(more), HasSubstr("ID token"));
  EXPECT_EQ(claimed(R"("nonce": "n", "typ": "Bearer")"), "oidc:s *");
}

TEST(Claims, OfAnotherKindOfTokenAreRefused) {
  for (const char* more : {R"("typ": "Refresh")", R"("typ": "Offline")", R"("typ": ["Bearer"])",
                           R"("token_use": "refresh")", R"("typ": "Bearer", "token_use": "id")", R"("events": {})"}) {
    EXPECT_THAT(claimed(more), HasSubstr("another kind")) << more;
  }
  EXPECT_THAT(claimed(R"("typ": "DPoP", "cnf": {"jkt": "k"})"), HasSubstr("bound to a key"));
}

TEST(Claims, CountOnlyUnderAHeaderOfTheirKind) {
  const Settings settings{.issuer = "i", .audiences = {"a"}, .client_id = "c"};
  const struct {
    const char* type;
    bool is_access_token;
    bool is_id_token;
  } rows[] = {{"JWT", true, true},           {"at+jwt", true, false},      {"application/AT+JWT", true, false},
              {"id_token+jwt", false, true}, {"logout+jwt", false, false}, {"eat+jwt", false, false}};
  for (const auto& row : rows) {
    Jwt token{.header = {{"typ", row.type}},
              .claims = parse_json(R"({"iss": "i", "aud": ["a", "c"], "sub": "s", "exp": 60})")};
    EXPECT_EQ(user_of_access_token(token, settings, 0).has_value(), row.is_access_token) << row.type;
    token.claims["nonce"] = "n";
    EXPECT_EQ(user_of_id_token(token, settings, 0, "n").has_value(), row.is_id_token) << row.type;
  }
}

TEST(Claims, HaveOneOfTheAudiencesOrNoneWhereThatIsAllowed) {
  EXPECT_EQ(claimed(R"("aud": ["x", "b"])"), "oidc:s *");
  for (const char* more : {R"("aud": null)", R"("aud": [])"}) {
    EXPECT_THAT(claimed(more), HasSubstr("--oidc-allow-no-audience"));
    EXPECT_EQ(claimed(more, {.allows_no_audience = true}), "oidc:s *");
  }
  EXPECT_THAT(claimed(R"("aud": "x")", {.allows_no_audience = true}), HasSubstr(R"(found "x", wanted "a" or "b")"));
}

TEST(Claims, MayHaveANonceWithScopesOrWhereThatIsAllowed) {
  EXPECT_EQ(claimed(R"("nonce": "n", "scp": "read")"), "oidc:s *");
  EXPECT_EQ(claimed(R"("nonce": "n", "at_hash": "h")", {.allows_nonce = true}), "oidc:s *");
  EXPECT_THAT(claimed(R"("typ": "ID", "scp": "read")", {.allows_nonce = true}), HasSubstr("is an ID token"));
}

TEST(Claims, KeepTheNamesOfTheFallbackClaimApart) {
  Settings settings{.user_claim = "n", .fallback_user_claim = "sub"};
  EXPECT_EQ(claimed(R"("x": 1)", settings), "oidc:client:s *");
  EXPECT_EQ(claimed(R"("n": "s")", settings), "oidc:s *");
  EXPECT_THAT(claimed(R"("n": "client:s")", settings), HasSubstr("reserved"));
  EXPECT_THAT(claimed(R"("n": 1)", settings), HasSubstr(R"(found 1; it has text in "aud", "iss", "sub")"));
  settings.fallback_user_prefix = "";
  EXPECT_EQ(claimed(R"("x": 1)", settings), "oidc:s *");
  settings.fallback_user_claim = "email";
  EXPECT_THAT(claimed(R"("email": "a@x")", settings), HasSubstr("not verified"));
}

TEST(Claims, FallBackOnlyForTheClientsThatAreNamed) {
  Settings settings{.user_claim = "n", .fallback_user_claim = "azp", .fallback_clients = {"shop"}};
  EXPECT_EQ(claimed(R"("azp": "shop")", settings), "oidc:client:shop *");
  EXPECT_EQ(claimed(R"("azp": "portal", "n": "anna")", settings), "oidc:anna *");
  EXPECT_THAT(claimed(R"("azp": "portal")", settings), HasSubstr("--oidc-fallback-client does not name"));
  settings.name = "b";
  EXPECT_THAT(claimed(R"("azp": "portal")", settings), HasSubstr("[b] fallback-client does not name"));
}

TEST(Claims, NameNoUserOrGroupOfAnotherProvider) {
  EXPECT_EQ(claimed(R"("sub": "@b:s", "g": ["g", "@b:g"])", {.name = "a", .user_prefix = "@a:", .groups_claim = "g"}),
            "@a:@b:s Group:@a:@b:g,Group:@a:g");
  EXPECT_THAT(claimed(R"("g": ["@a:g"])", {.groups_claim = "g"}), HasSubstr("reserved"));
  EXPECT_THAT(claimed(R"("sub": "@a:s")", {.user_prefix = ""}), HasSubstr("reserved"));
  EXPECT_THAT(claimed(R"("sub": "a:s")", {.user_prefix = "@"}), HasSubstr("reserved"));
  EXPECT_EQ(claimed(R"("g": ["@all", "a:g"])", {.groups_claim = "g"}), "oidc:s Group:@all,Group:a:g");
}

TEST(Claims, AreQuotedShortlyAndInAscii) {
  EXPECT_THAT(claimed(R"("iss": "ü\n")"), HasSubstr("found \"\\u00fc\\n\", wanted \"i\""));
  EXPECT_THAT(claimed(R"("aud": [1, [], {}, "x", "y"])"), HasSubstr(R"([1, an array, an object, "x", ...])"));
  EXPECT_LT(claimed(fmt::format(R"("aud": "{}")", std::string(20'000, 'x'))).size(), 300U);
}

TEST(Claims, MayBeNestedDeeply) {
  EXPECT_THAT(claimed(R"("g": )" + std::string(12'000, '[') + std::string(12'000, ']'), {.groups_claim = "g"}),
              HasSubstr("no list"));
}

}  // namespace
}  // namespace walrus::oidc
