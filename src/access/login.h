// Authenticates a client: SASL (RFC 4422) with SCRAM or, on an encrypted connection, PLAIN and OAUTHBEARER.
// The operator can allow PLAIN on other connections, too.
//
// Happy path: choose() a mechanism, then on_message() for each message of the client, until the response is the last
// one; the caller then has the user's name.
//
// Failure: kLoginFailed means a wrong password, never a transient problem. It is delayed, longer each time for the same
// user and address, whose further attempts are checked one at a time: that slows down guessing, and barely delays the
// correct password. Unknown and known users get the same responses. kOverloaded when too many passwords wait to be
// checked. A node that may not know the newest password returns a retriable error. Loop thread of the connection only.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "access/authorizer.h"
#include "access/caller.h"
#include "base/retry_delay.h"
#include "io/loop.h"
#include "security/password_checker.h"
#include "security/scram.h"

namespace walrus::access {

/// Counts the logins of all shards of a node. Any thread.
struct LoginCounters {
  std::atomic<std::uint64_t> succeeded = 0;
  std::atomic<std::uint64_t> failed = 0;
  std::atomic<std::uint64_t> refused_tokens = 0;   ///< since the last token that was accepted
  std::atomic<std::int64_t> token_refused_ms = 0;  ///< when the last one was refused, since 1970
};

/// Users, each with an address, from which wrong passwords came. Pure; one thread.
class Suspects {
 public:
  /// Queues an attempt and returns how long it must wait before it is checked. Nothing when the queue is full.
  std::optional<io::Duration> enter(const std::string& who, io::TimePoint now);
  /// Returns how long to delay the response.
  io::Duration on_failure(const std::string& who, io::TimePoint now);
  std::size_t size() const { return known_.size(); }

 private:
  struct Suspect {
    RetryDelay delay{limits::kFirstLoginDelay, limits::kMaxLoginDelay};
    io::TimePoint failed_at{};
    io::TimePoint free_at{};
  };
  std::map<std::string, Suspect> known_;
};

/// What the logins of one loop share.
struct Authenticator {
  io::Loop& loop;
  const Authorizer& authorizer;
  security::PasswordChecker& passwords;
  LoginCounters& counters;
  IdentityProvider* provider = nullptr;  ///< null: tokens are not accepted
  bool allows_plain_without_tls = false;
  Suspects suspects = {};
};

class Login : public std::enable_shared_from_this<Login> {
 public:
  struct Response {
    std::string message;
    bool last = false;             ///< the client has logged in
    std::int64_t lifetime_ms = 0;  ///< after this time the client has to log in again; 0: never
  };
  using Done = std::move_only_function<void(Result<Response>)>;

  /// `authenticator` outlives the login.
  Login(Authenticator& authenticator, std::shared_ptr<Caller> caller)
      : authenticator_(authenticator), caller_(std::move(caller)) {}

  /// Starts a new login. kLoginFailed lists the supported mechanisms.
  Status choose(std::string_view mechanism);
  void on_message(std::string_view message, Done done);
  bool in_flight() const { return plain_ || hash_ || bearer_; }

  bool takes_plain() const { return caller_->encrypted || authenticator_.allows_plain_without_tls; }
  bool takes_tokens() const { return authenticator_.provider != nullptr; }
  /// Max size of a frame from a client that has to log in.
  std::size_t max_message_bytes() const {
    return limits::kMaxUnauthenticatedFrameBytes + (takes_tokens() ? limits::kMaxOidcTokenBytes : 0);
  }
  /// Replaces on_message() after OAUTHBEARER was chosen. The login takes one step, even if the token is refused.
  void on_token(BearerMessage message, Done done);
  /// Logs in a browser that comes back from the provider. REQUIRES: takes_tokens().
  void on_sign_in(IdentityProvider::SignIn sign_in, Done done);
  /// Logs in the user of a token that has been checked.
  Status accept(TokenUserPtr user);

 private:
  void on_plain(std::string_view message, Done done);
  void on_bearer(std::string_view message, Done done);
  /// Returns the callback for the provider, which ends the login on this loop. `acts_as`: as in BearerMessage.
  IdentityProvider::Done when_checked(std::string acts_as, Done done);
  void on_scram(std::string_view message, Done done);
  /// What the client's password is checked against.
  security::ScramCredential select_credential(security::ScramHash hash, const std::string& user);
  /// Runs `check` when it is the client's turn.
  void in_turn(const std::string& user, std::move_only_function<void(Done)> check, Done done);
  void end(const std::string& user, Result<std::string> last, Done done);
  /// Returns `wrong`, unless the cluster may have another password than the one that was checked.
  Error refusal(const std::string& user, const Error& wrong) const;
  /// Null when the user has no credential for `hash`.
  const security::ScramCredential* find_credential(security::ScramHash hash, const std::string& user) const;
  std::string suspect_name(const std::string& user) const;

  Authenticator& authenticator_;
  std::shared_ptr<Caller> caller_;
  bool plain_ = false;
  bool bearer_ = false;
  std::optional<Error> refused_token_;  // until the client has acknowledged the refusal
  std::optional<security::ScramHash> hash_;
  std::optional<security::ScramServer> scram_;
  security::ScramHash selected_hash_ = {};  // hash of select_credential()'s result
  std::string stored_key_;                  // stored key of that credential; empty for an unknown user
  Status current_;                          // an error if the cluster's users were not loaded when it was selected
  io::Timer turn_;
};

/// The SASL mechanism names.
inline constexpr std::string_view kPlain = "PLAIN";
inline constexpr std::string_view kOauthBearer = "OAUTHBEARER";

}  // namespace walrus::access
