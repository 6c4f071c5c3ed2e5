#include "http/tokens.h"

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/limits.h"
#include "io/sim/sim_loop.h"

namespace walrus::http {
namespace {

using namespace std::chrono_literals;

class HttpTokens : public testing::Test {
 protected:
  /// The user, or why there is none.
  static std::string outcome(io::Flow<Result<Tokens::Owner>> flow) {
    std::optional<Result<Tokens::Owner>> owner;
    io::RunningFlow running;
    running.start([](auto asking, auto& to) -> io::Flow<> { to = co_await asking; }(std::move(flow), owner));
    if (owner.value()) return (*owner)->user;
    EXPECT_EQ(owner->error().code, ErrorCode::kLoginFailed);
    return owner->error().detail;
  }
  std::string issue(std::string user) { return issuer_.issue({std::move(user), "key"}); }
  stats::CallNode call() {
    return [this](NodeId node, const io::Message& message, io::Reply reply) {
      reply(node == NodeId(1) && reachable_ ? issuer_.handle(message) : fail(ErrorCode::kUnavailable));
    };
  }

  static constexpr const char* kEnded = "the token is unknown, or has ended";
  io::SimWorld world_{1};
  bool reachable_ = true;
  Tokens issuer_{world_.make_loop("one"), NodeId(1), call()};
  Tokens other_{world_.make_loop("two"), NodeId(2), call()};
};

TEST_F(HttpTokens, OnlyAnIssuedOneIsKnownAndOnlyForItsLife) {
  const std::string token = issue("ann");
  for (const std::string& wrong : {std::string(), std::string("1."), token + "x", token.substr(2)}) {
    EXPECT_EQ(outcome(issuer_.find(wrong)), kEnded) << wrong;
  }
  world_.run_for(limits::kTokenLife - 1ms);
  EXPECT_EQ(outcome(issuer_.find(token)), "ann");
  world_.run_for(1ms);
  EXPECT_EQ(outcome(issuer_.find(token)), kEnded);
}

TEST_F(HttpTokens, AnotherNodeRemembersTheIssuersAnswerForAShortTime) {
  const std::string token = issue("ann");
  EXPECT_EQ(outcome(other_.find(token)), "ann");
  reachable_ = false;
  world_.run_for(limits::kTokenCacheTime - 1ms);
  EXPECT_EQ(outcome(other_.find(token)), "ann");
  world_.run_for(1ms);
  EXPECT_EQ(outcome(other_.find(token)), "node 1, which has issued the token, does not answer");
}

TEST_F(HttpTokens, ALogoutAtAnotherNodeEndsItThereAndAtTheIssuer) {
  const std::string token = issue("ann");
  EXPECT_EQ(outcome(other_.find(token)), "ann");
  EXPECT_EQ(outcome(other_.end(token)), "ann");
  EXPECT_EQ(outcome(other_.find(token)), kEnded);
  EXPECT_EQ(outcome(issuer_.find(token)), kEnded);
}

TEST_F(HttpTokens, AUserWithTooManyLosesHerOwnOldest) {
  const auto issue_later = [&](const char* user) {
    world_.run_for(1ms);
    return issue(user);
  };
  const std::string bobs = issue_later("bob");
  const std::string first = issue_later("ann");
  const std::string second = issue_later("ann");
  for (std::size_t i = 2; i <= limits::kMaxUserTokens; ++i) issue_later("ann");
  EXPECT_EQ(outcome(issuer_.find(first)), kEnded);
  EXPECT_EQ(outcome(issuer_.find(second)), "ann");
  EXPECT_EQ(outcome(issuer_.find(bobs)), "bob");
}

}  // namespace
}  // namespace walrus::http
