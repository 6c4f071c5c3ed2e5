#include "security/scram.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>

#include "base/limits.h"
#include "security/base64.h"
#include "security/password_checker.h"

namespace walrus::security {
namespace {

constexpr std::uint32_t kFew = 4'096;

/// Runs both sides of one login, and returns the server's last message.
Result<std::string> log_in(ScramHash hash, const std::string& user, const std::string& password,
                           const ScramCredential& credential) {
  ScramClient client(hash, user, password);
  WALRUS_ASSIGN(ScramServer server, ScramServer::begin(hash, client.first()));
  EXPECT_EQ(server.user(), user);
  WALRUS_ASSIGN(const std::string proof, client.reply(server.first(credential)));
  WALRUS_ASSIGN(std::string last, server.finish(proof));
  WALRUS_TRY(client.check(last));
  return last;
}

TEST(Scram, SaysWhatTheStandardShows) {  // RFC 7677, section 3
  const std::string salt = from_base64("W22ZaJ0SNY7soEsUEjb6gQ==").value();
  const std::string server_part = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  ScramClient client(ScramHash::kSha256, "user", "pencil", "rOprNGfwEbeRWgbNEkqO");
  EXPECT_EQ(client.first(), "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  auto server = ScramServer::begin(ScramHash::kSha256, client.first(), server_part);
  const std::string first = server->first(make_credential(ScramHash::kSha256, "pencil", salt, 4096));
  EXPECT_EQ(first, "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
  const auto proof = client.reply(first);
  EXPECT_EQ(*proof,
            "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
            "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  const auto last = server->finish(*proof);
  EXPECT_EQ(*last, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
  EXPECT_TRUE(client.check(*last));
}

TEST(Scram, LetsInWhoKnowsThePasswordAndNobodyElse) {
  for (const ScramHash hash : kScramHashes) {
    for (const std::string user : {"alice", "a,b=c", "Zoë"}) {
      const ScramCredential credential = make_credential(hash, "pass, word=1", random_bytes(16), kFew);
      EXPECT_TRUE(well_formed(hash, credential));
      EXPECT_TRUE(log_in(hash, user, "pass, word=1", credential));
      EXPECT_EQ(log_in(hash, user, "pass, word=2", credential).error().code, ErrorCode::kLoginFailed);
      EXPECT_TRUE(knows_password(hash, credential, "pass, word=1"));
      EXPECT_FALSE(knows_password(hash, credential, "pass, word=2"));
    }
  }
}

TEST(Scram, DoesNotTellWhoIsAUser) {
  const std::string secret = random_bytes(32);
  const ScramCredential once = decoy_credential(ScramHash::kSha256, secret, "nobody", limits::kScramIterations);
  const ScramCredential again = decoy_credential(ScramHash::kSha256, secret, "nobody", limits::kScramIterations);
  EXPECT_EQ(once.salt, again.salt);
  EXPECT_EQ(once.salt.size(), limits::kSaltBytes);
  EXPECT_NE(once.salt, decoy_credential(ScramHash::kSha256, secret, "another", limits::kScramIterations).salt);
  EXPECT_TRUE(well_formed(ScramHash::kSha256, once));
  const ScramCredential known = make_credential(ScramHash::kSha256, "right", random_bytes(16), kFew);
  EXPECT_EQ(log_in(ScramHash::kSha256, "nobody", "wrong", once).error().message(),
            log_in(ScramHash::kSha256, "alice", "wrong", known).error().message());
}

TEST(Scram, RefusesWhatItDoesNotUnderstand) {
  for (const char* message : {"", "n", "n,,", "p=tls-unique,,n=a,r=b", "n,,n=a", "n,,r=a,n=b", "n,,n=,r=b",
                              "n,,n=a,r=", "n,,n=a=3X,r=b", "n,a=other,n=a,r=b", "n,,n=a,r=b,tokenauth=true"}) {
    EXPECT_FALSE(ScramServer::begin(ScramHash::kSha256, message)) << message;
  }
  ScramClient client(ScramHash::kSha256, "alice", "password", "nonce");
  for (const char* message : {"", "r=other,s=AAAA,i=4096", "r=nonceX,s=A,i=4096", "r=nonceX,s=AAAA,i=0",
                              "r=nonceX,s=AAAA,i=1000000", "r=nonceX,s=AAAA,i=4096x"}) {
    EXPECT_FALSE(client.reply(message)) << message;
  }
  EXPECT_FALSE(client.check("v="));
}

TEST(PasswordChecker, ChecksOnItsOwnThreadAndRemembersWhoWasRight) {
  PasswordChecker checker;
  const ScramCredential credential = make_credential(ScramHash::kSha256, "right", random_bytes(16), kFew);
  const auto check = [&](const std::string& password) {
    std::promise<std::pair<bool, std::thread::id>> answer;
    EXPECT_TRUE(checker.check("10.0.0.1", ScramHash::kSha256, credential, password,
                              [&](bool right) { answer.set_value({right, std::this_thread::get_id()}); }));
    return answer.get_future().get();
  };
  EXPECT_FALSE(check("wrong").first);
  const auto first = check("right");
  EXPECT_TRUE(first.first);
  EXPECT_NE(first.second, std::this_thread::get_id());
  for (;;) {  // the checker caches the password only after it has answered
    const auto again = check("right");
    ASSERT_TRUE(again.first);
    if (again.second == std::this_thread::get_id()) break;
  }
  EXPECT_FALSE(check("wrong").first);
}

TEST(PasswordChecker, RefusesMoreThanItsBoundToOneAddressAlone) {
  PasswordChecker checker;
  const ScramCredential credential =
      make_credential(ScramHash::kSha512, "right", random_bytes(16), limits::kMaxScramIterations);
  std::size_t refused = 0;
  for (std::size_t i = 0; i < 3 * limits::kMaxPasswordChecks; ++i) {
    const Status begun = checker.check("10.0.0.1", ScramHash::kSha512, credential, "wrong", [](bool) {});
    if (!begun) ++refused;
    if (!begun) EXPECT_EQ(begun.error().code, ErrorCode::kOverloaded);
  }
  EXPECT_GT(refused, 0U);
  std::promise<bool> other;  // another address has its turn after one of the queued checks
  ASSERT_TRUE(
      checker.check("10.0.0.2", ScramHash::kSha512, credential, "right", [&](bool right) { other.set_value(right); }));
  EXPECT_TRUE(other.get_future().get());
}

}  // namespace
}  // namespace walrus::security
