#include "oidc/provider.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <utility>

#include "base/limits.h"
#include "base/refusal_log.h"
#include "oidc/claims.h"
#include "oidc/groups.h"
#include "oidc/key_cache.h"
#include "oidc/key_store.h"
#include "security/fair_worker.h"

namespace walrus::oidc {
namespace {

/// Clients that have not logged in learn nothing about the network behind the node.
std::unexpected<Error> provider_unavailable() {
  return fail(ErrorCode::kUnavailable, "the node cannot use the identity provider; its log has the cause");
}

std::int64_t wall_clock_ms() {
  return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

/// Truncates a token before it is queued, keeping just enough to see that it is too long.
std::string bounded_token(const std::string& token) { return token.substr(0, limits::kMaxOidcTokenBytes + 1); }

/// Adds the groups of an access token with which the same user could log in: some providers list them only there.
Result<access::TokenUser> with_groups_of(const std::string& access_token, access::TokenUser user, const KeySet& keys,
                                         const Settings& settings, std::int64_t now_ms) {
  const Result<Jwt> token = parse_jwt(access_token);
  if (!token) return user;
  const auto same = user_of_access_token(*token, settings, now_ms);
  if (!same || same->name != user.name || !keys.verifies(*token)) return user;
  WALRUS_ASSIGN(user.groups, united_groups(user.groups, same->groups));
  return user;
}

KeyCache::Read read_and_store(const Settings& settings, const KeyStore& store) {
  return [&settings, store = store](const std::stop_token& stop) mutable {
    Result<Published> published = read_published(settings, stop);
    if (published) store.save(published->key_set, wall_clock_ms());
    return published;
  };
}

/// Null until the provider has answered: stored keys come without its endpoints.
std::shared_ptr<const Published> with_endpoints(const KeyCache& keys) {
  auto published = keys.current();
  return published && !published->discovery.token.url.empty() ? published : nullptr;
}

Status try_provider(const Settings& settings, const std::string& source) {
  const auto published = read_published(settings, {});
  const Status usable = published ? check_has_keys(*published) : fail(published.error());
  return usable ? Status() : fail(usable.error().code, source + ": " + usable.error().detail);
}

}  // namespace

struct Provider::Check {
  std::string address;
  Done done;
  std::string token = {};
  std::optional<std::string> nonce = {};  // set for an ID token
  std::string access_token = {};          // the access token that came with an ID token
  bool has_waited_for_keys = false;
};

struct Provider::Threads {
  std::stop_source stopping;
  security::FairWorker checks{limits::kMaxOidcWaiting, limits::kMaxOidcWaiting / 2};
  security::FairWorker sign_ins{limits::kMaxOidcSignIns, limits::kMaxOidcSignIns / 2};
  std::deque<KeyCache> keys;  // one for each provider
};

Provider::Provider(const Settings& default_provider, std::vector<Settings> named, io::Disk& disk,
                   const std::string& directory)
    : providers_(std::move(named)), threads_(std::make_unique<Threads>()) {
  providers_.insert(providers_.begin(), default_provider);
  for (const Settings& settings : providers_) {
    const KeyStore store(settings, disk, directory);
    threads_->keys.emplace_back(settings.issuer, read_and_store(settings, store),
                                settings.keys_file.empty() ? limits::kOidcKeysRefresh : limits::kOidcKeysRetry,
                                limits::kOidcKeysPause, store.load(wall_clock_ms()));
  }
}

/// The threads hand work to each other, so all of them stop before any queue is destroyed.
Provider::~Provider() {
  threads_->stopping.request_stop();
  threads_->sign_ins.stop();
  threads_->checks.stop();
  threads_->keys.clear();
}

std::string Provider::error() const {
  std::string errors;
  for (std::size_t i = 0; i < providers_.size(); ++i) {
    const std::string error = threads_->keys[i].error();
    if (error.empty()) continue;
    if (!errors.empty()) errors += "; ";
    errors += i == 0 ? error : fmt::format("[{}] {}", providers_[i].name, error);
  }
  return errors;
}

bool Provider::has_had_keys() const { return std::ranges::all_of(threads_->keys, &KeyCache::has_had_keys); }

void Provider::check(const std::string& address, std::string token, Done done) {
  enqueue(std::make_shared<Check>(Check{.address = address, .done = std::move(done), .token = bounded_token(token)}));
}

void Provider::enqueue(const std::shared_ptr<Check>& check) {
  const Status posted = threads_->checks.post(check->address, [this, check] { verify(check); });
  if (!posted) check->done(fail(posted.error()));
}

void Provider::verify(const std::shared_ptr<Check>& check) {
  const Result<Jwt> token = parse_jwt(check->token);
  if (!token) return check->done(fail(token.error()));
  const auto index = provider_of(token->claims, std::span(providers_).first(check->nonce ? 1 : providers_.size()));
  if (!index) return check->done(fail(index.error()));
  const Settings& settings = providers_[*index];
  KeyCache& keys = threads_->keys[*index];
  const std::int64_t now_ms = wall_clock_ms();
  // The claims come first: a token for another service gets an error that says so, and costs the provider nothing.
  auto user = check->nonce ? user_of_id_token(*token, settings, now_ms, *check->nonce)
                           : user_of_access_token(*token, settings, now_ms);
  if (!user) return check->done(fail(user.error()));
  if (const auto published = keys.current(); published && published->keys.verifies(*token)) {
    return check->done(with_groups_of(check->access_token, *std::move(user), published->keys, settings, now_ms));
  }
  if (std::exchange(check->has_waited_for_keys, true)) {
    return check->done(
        bad_token(fmt::format("is not signed by a key of the identity provider {}: found {} and the key id {}",
                              settings.issuer, token->algorithm.name, quoted_claim(member(token->header, "kid")))));
  }
  const Status waits = keys.refresh([this, check](bool succeeded) {
    if (!succeeded) return check->done(provider_unavailable());
    enqueue(check);
  });
  if (!waits) check->done(fail(waits.error()));
}

Result<std::string> Provider::sign_in_url() const {
  const Settings& settings = providers_.front();
  if (settings.client_id.empty()) return fail(ErrorCode::kUnsupported, "single sign-on needs --oidc-client-id");
  const auto published = with_endpoints(threads_->keys.front());
  if (!published) return provider_unavailable();
  const std::string& url = published->discovery.authorization.url;
  return url + (url.contains('?') ? '&' : '?') +
         http_client::query_text({{"response_type", "code"},
                                  {"client_id", settings.client_id},
                                  {"redirect_uri", settings.console_url},
                                  {"scope", settings.scopes}});
}

Status Provider::redeem(const SignIn& sign_in, Check& check) const {
  const auto published = with_endpoints(threads_->keys.front());
  if (!published) return provider_unavailable();
  auto granted = exchange_code(providers_.front(), published->discovery, sign_in, threads_->stopping.get_token());
  if (!granted) {
    if (granted.error().code == ErrorCode::kLoginFailed) return fail(granted.error());
    log_refusal("single sign-on has failed: " + granted.error().detail);
    return provider_unavailable();
  }
  check.token = bounded_token(granted->id_token);
  check.access_token = bounded_token(granted->access_token);
  return {};
}

void Provider::sign_in(const std::string& address, SignIn sign_in, Done done) {
  if (const auto offered = sign_in_url(); !offered) return done(fail(offered.error()));
  const auto check =
      std::make_shared<Check>(Check{.address = address, .done = std::move(done), .nonce = sign_in.nonce});
  const Status posted = threads_->sign_ins.post(address, [this, check, sign_in = std::move(sign_in)] {
    if (const Status redeemed = redeem(sign_in, *check); !redeemed) return check->done(fail(redeemed.error()));
    enqueue(check);
  });
  if (!posted) check->done(fail(posted.error()));
}

Status try_providers(const Settings& default_provider, const std::vector<Settings>& named) {
  if (!default_provider.issuer.empty()) WALRUS_TRY(try_provider(default_provider, "--oidc-issuer"));
  for (const Settings& settings : named) {
    WALRUS_TRY(try_provider(settings, fmt::format("--oidc-providers-file, [{}]", settings.name)));
  }
  return {};
}

}  // namespace walrus::oidc
