#include "access/login.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "base/refusal_log.h"

namespace walrus::access {

using security::ScramHash;

namespace {

std::unexpected<Error> wrong_password() { return fail(ErrorCode::kLoginFailed, "wrong user or password"); }

}  // namespace

// Throttling of failed logins.

std::optional<io::Duration> Suspects::enter(const std::string& who, io::TimePoint now) {
  const auto found = known_.find(who);
  if (found == known_.end()) return io::Duration(0);
  if (now - found->second.failed_at >= limits::kSuspectTime) {
    known_.erase(found);
    return io::Duration(0);
  }
  io::TimePoint& free_at = found->second.free_at;
  const io::Duration wait = std::max(free_at - now, io::Duration(0));
  if (wait > limits::kMaxLoginDelay) return std::nullopt;
  free_at = now + wait + limits::kSuspectLoginInterval;
  return wait;
}

io::Duration Suspects::on_failure(const std::string& who, io::TimePoint now) {
  if (known_.size() >= limits::kMaxSuspects) {
    std::erase_if(known_, [now](const auto& one) { return now - one.second.failed_at >= limits::kSuspectTime; });
    if (known_.size() >= limits::kMaxSuspects / 2) known_.clear();
  }
  Suspect& suspect = known_[who];
  suspect.failed_at = now;
  return suspect.delay.next();
}

// One login.

Status Login::choose(std::string_view mechanism) {
  const auto refuse = [&](const char* why) {
    log_refusal(fmt::format("client {}: the login by {} failed: {}", caller_->address, mechanism.substr(0, 32), why));
    return fail(ErrorCode::kLoginFailed, why);
  };
  scram_.reset();
  hash_.reset();
  refused_token_.reset();
  plain_ = bearer_ = false;
  if (mechanism == kOauthBearer) {
    if (!takes_tokens()) return refuse("OAUTHBEARER needs a node with --oidc-issuer");
    if (!caller_->encrypted) return refuse("OAUTHBEARER shows the token to the network: use TLS");
    bearer_ = true;
    return {};
  }
  if (caller_->token) return refuse("a connection cannot change its user");
  hash_ = security::scram_hash(mechanism);
  plain_ = mechanism == kPlain;
  if (plain_ && !takes_plain()) {
    plain_ = false;
    return refuse(
        "PLAIN shows the password to the network: use TLS, or SCRAM-SHA-256, or start the nodes with "
        "--allow-plain-without-tls");
  }
  if (plain_ || hash_) return {};
  return refuse(authenticator_.allows_plain_without_tls
                    ? "the mechanisms are SCRAM-SHA-256, SCRAM-SHA-512 and PLAIN"
                    : "the mechanisms are SCRAM-SHA-256, SCRAM-SHA-512 and, with TLS, PLAIN");
}

void Login::on_message(std::string_view message, Done done) {
  if (bearer_ && message.size() <= max_message_bytes()) return on_bearer(message, std::move(done));
  if (message.size() > limits::kMaxUnauthenticatedFrameBytes) {
    return done(fail(ErrorCode::kLoginFailed, "message too long"));
  }
  const metadata::AccessPtr& access = authenticator_.authorizer.access();
  if (const Status current = authenticator_.authorizer.check_current(); !current && !metadata::has_users(access)) {
    plain_ = false;
    hash_.reset();
    return done(fail(current.error()));
  }
  if (plain_) return on_plain(message, std::move(done));
  if (hash_) return on_scram(message, std::move(done));
  done(fail(ErrorCode::kLoginFailed, "say a mechanism first"));
}

const security::ScramCredential* Login::find_credential(ScramHash hash, const std::string& user) const {
  const metadata::AccessPtr& access = authenticator_.authorizer.access();
  if (!access) return nullptr;
  const auto known = access->users.find(user);
  if (known == access->users.end()) return nullptr;
  const auto credential = known->second.credentials.find(hash);
  return credential == known->second.credentials.end() ? nullptr : &credential->second;
}

security::ScramCredential Login::select_credential(ScramHash hash, const std::string& user) {
  const security::ScramCredential* const credential = find_credential(hash, user);
  current_ = authenticator_.authorizer.check_current();
  selected_hash_ = hash;
  stored_key_ = credential != nullptr ? credential->stored_key : std::string();
  if (credential != nullptr) return *credential;
  const metadata::AccessPtr& access = authenticator_.authorizer.access();
  return security::decoy_credential(hash, access ? access->secret : std::string(), user, limits::kScramIterations);
}

void Login::on_plain(std::string_view message, Done done) {
  plain_ = false;
  // "[<whom to act for>]\0<user>\0<password>"
  const auto first = message.find('\0');
  const auto second = first == std::string_view::npos ? first : message.find('\0', first + 1);
  if (second == std::string_view::npos) return done(fail(ErrorCode::kLoginFailed, "not a message of PLAIN"));
  const std::string user(message.substr(first + 1, second - first - 1));
  std::string password(message.substr(second + 1));
  const bool for_itself = first == 0 || message.substr(0, first) == user;
  if (!for_itself || password.empty() || password.size() > limits::kMaxPasswordBytes) return done(wrong_password());
  const bool only_sha512 = !find_credential(ScramHash::kSha256, user) && find_credential(ScramHash::kSha512, user);
  const ScramHash hash = only_sha512 ? ScramHash::kSha512 : ScramHash::kSha256;
  auto check = [self = shared_from_this(), user, hash, password = std::move(password)](Done then) mutable {
    auto shared = std::make_shared<Done>(std::move(then));
    const Status begun = self->authenticator_.passwords.check(
        self->caller_->address, hash, self->select_credential(hash, user), std::move(password),
        [self, user, shared, &loop = self->authenticator_.loop](bool matches) mutable {
          loop.post([self = std::move(self), user, shared = std::move(shared), matches] {
            self->end(user, matches ? Result<std::string>(std::string()) : wrong_password(), std::move(*shared));
          });
        });
    if (!begun) (*shared)(fail(begun.error()));
  };
  in_turn(user, std::move(check), std::move(done));
}

void Login::on_scram(std::string_view message, Done done) {
  if (!scram_) {
    auto begun = security::ScramServer::begin(*hash_, message);
    if (!begun) {
      hash_.reset();
      return done(fail(begun.error()));
    }
    scram_ = *std::move(begun);
    return done(Response{.message = scram_->first(select_credential(*hash_, scram_->user()))});
  }
  hash_.reset();
  const std::string user = scram_->user();
  auto check = [self = shared_from_this(), user, last = std::string(message),
                scram = *std::exchange(scram_, std::nullopt)](Done then) {
    self->end(user, scram.finish(last), std::move(then));
  };
  in_turn(user, std::move(check), std::move(done));
}

std::string Login::suspect_name(const std::string& user) const {
  return user.substr(0, limits::kMaxTopicNameBytes) + ' ' + caller_->address;
}

void Login::in_turn(const std::string& user, std::move_only_function<void(Done)> check, Done done) {
  const auto wait = authenticator_.suspects.enter(suspect_name(user), authenticator_.loop.now());
  if (!wait) return done(fail(ErrorCode::kOverloaded, "too many wrong passwords from this address"));
  if (*wait == io::Duration(0)) return check(std::move(done));
  turn_ = authenticator_.loop.after(
      *wait, [check = std::move(check), done = std::move(done)]() mutable { check(std::move(done)); });
}

Error Login::refusal(const std::string& user, const Error& wrong) const {
  if (!current_) return current_.error();
  const security::ScramCredential* const now = find_credential(selected_hash_, user);
  if ((now != nullptr ? now->stored_key : std::string()) != stored_key_) {
    return {ErrorCode::kUnavailable, "the password has just changed"};
  }
  return authenticator_.authorizer.in_contact()
             ? wrong
             : Error{ErrorCode::kUnavailable, "this node may not know the newest passwords"};
}

void Login::end(const std::string& user, Result<std::string> last, Done done) {
  if (!last) {
    const io::Duration delay = authenticator_.suspects.on_failure(suspect_name(user), authenticator_.loop.now());
    authenticator_.counters.failed.fetch_add(1, std::memory_order_relaxed);
    log_refusal(fmt::format("client {}: the login of user {} failed: {}", caller_->address,
                            user.substr(0, limits::kMaxTopicNameBytes), last.error().detail));
    turn_ = authenticator_.loop.after(
        delay, [self = shared_from_this(), user, wrong = last.error(), done = std::move(done)]() mutable {
          done(fail(self->refusal(user, wrong)));
        });
    return;
  }
  authenticator_.counters.succeeded.fetch_add(1, std::memory_order_relaxed);
  caller_->user = user;
  caller_->subject.clear();
  caller_->stored_key = stored_key_;
  caller_->known = {};
  done(Response{.message = *std::move(last), .last = true});
}

}  // namespace walrus::access
