#include "access/login.h"

#include <gmock/gmock.h>

#include <memory>
#include <string>

#include "metadata/state/cursors/dead_letter_rules.h"
#include "tests/unit/access/access_fixture.h"

namespace walrus::access {
namespace {

using namespace std::chrono_literals;

class LoginTest : public AccessTest {
 protected:
  /// The outcome of one login with SCRAM-SHA-256, and how long it took.
  std::pair<Status, io::Duration> log_in(const std::shared_ptr<Caller>& caller, const std::string& user,
                                         const std::string& password) {
    const io::TimePoint begin = loop_.now();
    const auto login = std::make_shared<Login>(front_.authenticator, caller);
    security::ScramClient client(security::ScramHash::kSha256, user, password);
    Status outcome = fail(ErrorCode::kTimedOut);
    EXPECT_TRUE(login->choose("SCRAM-SHA-256"));
    login->on_message(client.first(), [&](Result<Login::Response> first) {
      EXPECT_TRUE(first && !first->last);
      login->on_message(client.reply(first->message).value(), [&](Result<Login::Response> last) {
        outcome = last ? client.check(last->message) : fail(last.error());
        if (last) EXPECT_TRUE(last->last);
      });
    });
    world_.run_until([&] { return outcome || outcome.error().code != ErrorCode::kTimedOut; }, 1min);
    return {outcome, loop_.now() - begin};
  }
  static std::shared_ptr<Caller> stranger(const std::string& address = "10.0.0.1") {
    return std::make_shared<Caller>(Caller{.address = address});
  }
};

TEST_F(LoginTest, GivesAConnectionItsUser) {
  const auto caller = stranger();
  EXPECT_FALSE(caller->logged_in());
  EXPECT_TRUE(log_in(caller, "root", kPassword).first);
  EXPECT_EQ(caller->user, "root");
  EXPECT_EQ(counters_.succeeded, 1U);
}

TEST_F(LoginTest, ARememberedPermissionEndsWithTheToken) {
  metadata_.add_node(NodeId(1));
  metadata_.raise_level();
  grant("Group:staff", "read topic=orders");
  const auto caller = stranger();
  const TokenUser user{
      .name = "oidc:a", .groups = {"Group:other", "Group:staff"}, .expires_ms = loop_.wall_ms() + 1'000};
  ASSERT_TRUE(Login(front_.authenticator, caller).accept(std::make_shared<const TokenUser>(user)));
  EXPECT_THAT(caller->principal().groups, testing::ElementsAre("Group:other", "Group:staff"));
  const auto may_read = [&] {
    return front_.authorizer.may(*caller, metadata::Operation::kRead, metadata::Resource::kTopic, "orders");
  };
  world_.run_for(999ms);
  EXPECT_TRUE(may_read());
  world_.run_for(1ms);
  EXPECT_FALSE(may_read());
}

TEST_F(LoginTest, GroupsThatAreNotStoredAreNotTakenForHarmless) {
  metadata_.add_node(NodeId(1));
  metadata_.raise_level();
  TokenUser user{.name = "oidc:a", .expires_ms = loop_.wall_ms() + 1'000};
  for (int number = 10; number < 40; ++number) user.groups.push_back("Group:" + std::to_string(number));
  grant("Group:39", "read topic=orders");
  const auto caller = stranger();
  ASSERT_TRUE(Login(front_.authenticator, caller).accept(std::make_shared<const TokenUser>(user)));
  const Principal stored = caller->principal();
  EXPECT_THAT(stored.groups, testing::SizeIs(Principal::kMaxGroups));
  const auto may_read = [&] { return principal_may(*client_.view(), stored, metadata::Operation::kRead, "orders"); };
  EXPECT_TRUE(may_read());

  grant("Group:38", "write topic=orders");
  const metadata::QueueSettings queue{
      .dead_topic = "dead", .dead_topic_set_by = Principal{.user = "root", .by_password = true}, .subscriber = stored};
  const Status moves = check_dead_letters(*client_.view(), "orders", queue);
  EXPECT_THAT(moves ? "" : moves.error().detail, testing::HasSubstr("not all are stored"));

  grant("Group:38", "deny=1 read topic=orders");
  EXPECT_FALSE(may_read());
}

TEST_F(LoginTest, ADenyAppliesAlongThePathOfAGroupAndAnAllowDoesNot) {
  const auto may_read = [this](const std::string& group, const char* topic) {
    const Principal user{.user = "oidc:a", .groups = {"Group:" + group}};
    return principal_may(*client_.view(), user, metadata::Operation::kRead, topic);
  };
  grant("*", "read topic=by-name");
  grant("*", "read topic=by-path");
  grant("Group:temps", "deny=1 read topic=by-name");
  grant("Group:/temps", "deny=1 read topic=by-path");
  grant("Group:temps", "read topic=allowed");
  for (const char* group : {"temps", "/temps", "/temps/acme"}) {
    EXPECT_FALSE(may_read(group, "by-name")) << group;
    EXPECT_FALSE(may_read(group, "by-path")) << group;
  }
  EXPECT_FALSE(may_read("/sales/temps", "by-name"));
  EXPECT_TRUE(may_read("/sales/temps", "by-path"));
  for (const char* group : {"/temps-lead", "/no-temps", "sales/temps", "/"}) {
    EXPECT_TRUE(may_read(group, "by-name")) << group;
    EXPECT_TRUE(may_read(group, "by-path")) << group;
  }
  EXPECT_TRUE(may_read("temps", "allowed"));
  EXPECT_FALSE(may_read("/temps", "allowed"));
}

TEST_F(LoginTest, SlowsDownWhoGuessesAndNobodyElse) {
  const auto guesser = stranger();
  io::Duration before{};
  for (int guess = 0; guess < 8; ++guess) {
    const auto [outcome, took] = log_in(guesser, "root", "guess");
    EXPECT_EQ(outcome.error().code, ErrorCode::kLoginFailed);
    EXPECT_GE(took, before);
    before = took;
  }
  EXPECT_GE(before, limits::kMaxLoginDelay);
  EXPECT_EQ(counters_.failed, 8U);
  EXPECT_FALSE(guesser->logged_in());
  EXPECT_LT(log_in(stranger("10.0.0.2"), "root", kPassword).second, 1ms);
  const auto [outcome, took] = log_in(stranger(), "root", kPassword);  // from the address of the guesser
  EXPECT_TRUE(outcome);
  EXPECT_LE(took, limits::kSuspectLoginInterval);
}

TEST_F(LoginTest, AnswersAllUnknownUsersAsIfTheyWereKnown) {
  const auto of_known = log_in(stranger(), "root", "wrong").first.error().message();
  EXPECT_EQ(log_in(stranger(), "nobody", "wrong").first.error().message(), of_known);
}

TEST_F(LoginTest, TakesNoPasswordOverAnOpenNetwork) {
  const auto caller = stranger();
  const auto login = std::make_shared<Login>(front_.authenticator, caller);
  EXPECT_THAT(login->choose("PLAIN").error().detail, testing::HasSubstr("use TLS"));
  EXPECT_FALSE(login->choose("GSSAPI"));
  caller->encrypted = true;
  EXPECT_TRUE(login->choose("PLAIN"));
}

TEST(Suspects, HaveTheirGuessesCheckedOneAfterTheOther) {
  Suspects suspects;
  const io::TimePoint now{};
  suspects.on_failure("guesser", now);
  int entered = 0;
  while (const auto wait = suspects.enter("guesser", now)) ASSERT_EQ(*wait, entered++ * limits::kSuspectLoginInterval);
  EXPECT_EQ(entered, limits::kMaxLoginDelay / limits::kSuspectLoginInterval + 1);
  EXPECT_EQ(suspects.enter("another", now), io::Duration(0));
  EXPECT_EQ(suspects.enter("guesser", now + limits::kSuspectTime), io::Duration(0));
}

TEST(Suspects, AreForgottenBeforeThereAreTooMany) {
  Suspects suspects;
  io::TimePoint now{};
  for (std::size_t i = 0; i < 3 * limits::kMaxSuspects; ++i) {
    suspects.on_failure(std::to_string(i), now);
    now += 1ms;
    ASSERT_LE(suspects.size(), limits::kMaxSuspects);
  }
}

}  // namespace
}  // namespace walrus::access
