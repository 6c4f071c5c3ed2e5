// The steps of a Login with the token of an identity provider.
#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "access/login.h"
#include "base/refusal_log.h"
#include "io/shard_directory.h"
#include "metadata/state/access/unknown_groups.h"

namespace walrus::access {
namespace {

constexpr std::int64_t kMaxLifetimeMs = 86'400'000;  // a token valid for centuries would overflow in clients

/// Chooses the groups for Principal::groups: all if they fit, since an ACL may name any of them later. Otherwise
/// metadata::kUnknownGroups, then the groups that ACLs of topics name, then others.
std::vector<std::string> groups_to_store(const metadata::Access& access, const TokenUser& user) {
  std::vector<std::string> groups = user.groups;
  std::erase_if(groups,
                [](const std::string& group) { return group.size() >= Principal::kMaxNameBytes; });  // fits no ACL
  if (groups.size() <= Principal::kMaxGroups) return groups;
  std::set<std::string> stored = {std::string(metadata::kUnknownGroups)};
  const auto store = [&stored](const std::string& group) {
    if (stored.size() < Principal::kMaxGroups) stored.insert(group);
  };
  for (const metadata::Acl& acl : access.acls) {
    if (acl.resource == metadata::Resource::kTopic && std::ranges::binary_search(groups, acl.user)) store(acl.user);
  }
  std::ranges::for_each(groups, store);
  return {stored.begin(), stored.end()};
}

}  // namespace

/// A refusal takes two steps: the server sends a status, the client acknowledges it, and then the login fails.
void Login::on_bearer(std::string_view message, Done done) {
  bearer_ = false;
  if (refused_token_) return done(fail(*std::exchange(refused_token_, std::nullopt)));
  auto parsed = parse_bearer_message(message);
  if (!parsed) return done(fail(parsed.error()));
  on_token(*std::move(parsed), [self = shared_from_this(), done = std::move(done)](Result<Response> response) mutable {
    if (response || response.error().code != ErrorCode::kLoginFailed) return done(std::move(response));
    self->bearer_ = true;
    self->refused_token_ = response.error();
    done(Response{.message = R"({"status":"invalid_token"})"});
  });
}

void Login::on_token(BearerMessage message, Done done) {
  bearer_ = false;
  authenticator_.provider->check(caller_->address, std::move(message.token),
                                 when_checked(std::move(message.acts_as), std::move(done)));
}

void Login::on_sign_in(IdentityProvider::SignIn sign_in, Done done) {
  authenticator_.provider->sign_in(caller_->address, std::move(sign_in), when_checked({}, std::move(done)));
}

IdentityProvider::Done Login::when_checked(std::string acts_as, Done done) {
  auto on_checked = [self = shared_from_this(), acts_as = std::move(acts_as),
                     done = std::move(done)](Result<TokenUser> user) mutable {
    if (user && !acts_as.empty() && acts_as != user->name && acts_as != user->claim) {
      user = fail(ErrorCode::kLoginFailed, "the authorization id is not the token's user");
    }
    const Status accepted =
        user ? self->accept(std::make_shared<const TokenUser>(*std::move(user))) : fail(user.error());
    LoginCounters& counters = self->authenticator_.counters;
    (accepted ? counters.succeeded : counters.failed).fetch_add(1, std::memory_order_relaxed);
    if (accepted) {
      counters.refused_tokens = 0;
      const std::int64_t left_ms = self->caller_->token->expires_ms - self->authenticator_.loop.wall_ms();
      return done(Response{.last = true, .lifetime_ms = std::clamp<std::int64_t>(left_ms, 1, kMaxLifetimeMs)});
    }
    ++counters.refused_tokens;
    counters.token_refused_ms = self->authenticator_.loop.wall_ms();
    log_refusal(
        fmt::format("client {}: the login by token failed: {}", self->caller_->address, accepted.error().detail));
    done(fail(accepted.error()));
  };
  return io::on_loop(authenticator_.loop, std::move(on_checked));
}

Status Login::accept(TokenUserPtr user) {
  WALRUS_TRY(authenticator_.authorizer.check_token_user(*user));
  if ((caller_->token || caller_->by_password()) && caller_->user != user->name) {
    return fail(ErrorCode::kLoginFailed, "a connection cannot change its user");
  }
  caller_->user = user->name;
  caller_->subject.clear();
  caller_->known = {};
  caller_->stored_key.clear();
  caller_->groups_to_keep = groups_to_store(*authenticator_.authorizer.access(), *user);
  caller_->token = std::move(user);
  return {};
}

}  // namespace walrus::access
