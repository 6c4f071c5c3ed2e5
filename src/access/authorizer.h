// Decides whether a client may do something, for every protocol. One for each loop.
//
// Happy path: check() before a request is executed. While the cluster has no users it only tests a null pointer.
//
// Failure: kNotAllowed names the missing ACL and is logged with the client's address; may() logs nothing. The error is
// the same whether or not the topic exists. Until the node has loaded the cluster's metadata it allows only METRICS, to
// the users stored on its disk. Loop thread only.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "access/action.h"
#include "access/caller.h"
#include "metadata/metadata_client.h"
#include "metadata/state/access/access.h"
#include "metadata/state/access/quotas.h"

namespace walrus::access {

/// The logins without a password that a node accepts.
struct OtherLogins {
  bool certificates = false;
  bool default_provider = false;  ///< tokens, whose users begin with `token_prefix`
  bool named_providers = false;
  std::string token_prefix = {};
};

/// What a node knows of users at its start.
struct AtStart {
  metadata::AccessPtr stored = {};  ///< users and ACLs from the data directory; used until the cluster's arrive
  bool awaits_user = false;         ///< until the cluster has its first user, nobody may do anything here
  bool requires_login = false;      ///< a client without a login may do nothing, regardless of ACLs
  bool is_damaged = false;          ///< the stored users cannot be read, and `stored` allows nothing
  OtherLogins other_logins = {};
};

class Authorizer {
 public:
  /// Without a `clock` every token counts as expired.
  explicit Authorizer(metadata::MetadataClient& metadata, const AtStart& start = {}, const io::Loop* clock = nullptr);

  /// Everybody may do everything: nothing has to be checked.
  bool allows_all() const { return allows_all_; }
  bool requires_login() const { return requires_login_; }
  bool takes_certificates() const { return other_logins_.certificates; }
  /// Whether an ACL for this name could apply to a certificate or a token that this node accepts.
  bool may_name_other_login(std::string_view name) const;
  /// Makes the subject of the client's certificate its user (docs/internals/adr/0092).
  void log_in_certificate(Caller& caller, const std::string& subject) const;
  /// Null while no users or ACLs are known.
  const metadata::AccessPtr& access() const { return access_; }
  /// Returns a retriable error until this node has loaded the cluster's ACLs.
  Status check_current() const;
  /// The node hears from the Raft leader, so access() is at most a moment old.
  bool in_contact() const { return metadata_.in_contact(); }
  /// `changed` runs after each change of users or ACLs.
  void on_change(std::function<void()> changed) { changed_ = std::move(changed); }

  bool may(Caller& caller, metadata::Operation operation, metadata::Resource resource, std::string_view name) const;
  Status check(Caller& caller, metadata::Operation operation, metadata::Resource resource,
               std::string_view name = metadata::kClusterName) const;
  /// Whether there may be a topic that the client may write.
  Status check_writer(Caller& caller) const;
  /// All ACLs that the action needs. `topic` may be the name of a partition.
  Status check(Caller& caller, Action action, std::string_view topic = {}, std::string_view group = {}) const;

  /// With the name metadata::kAny, asks whether the client may see every topic.
  bool may_see_topic(Caller& caller, std::string_view name) const;
  /// As in Kafka's ListGroups, `describe cluster` shows all groups.
  bool may_see_group(Caller& caller, std::string_view name) const;
  bool knows_topic(std::string_view name) const { return metadata_.view()->find_partition(name) != nullptr; }
  /// The client may do nothing before it has logged in, or logged in again.
  bool needs_authentication(const Caller& caller) const;
  /// Like needs_authentication(), but regardless of ACLs: its password is gone, its token has expired, a user with a
  /// password has its name, or the node requires a login.
  bool lacks_login(const Caller& caller) const;
  /// Whether the user of a valid token may log in. kLoginFailed if it would get the rights of another user.
  Status check_token_user(const TokenUser& user) const;
  /// The user rate of the client's user on this node; 0: no limit.
  std::uint64_t bytes_per_second(const Caller& caller) const;
  /// Null while none of Kafka's quotas is set.
  const metadata::QuotasPtr& quotas() const { return quotas_; }

 private:
  void follow(const metadata::View& view);
  Status refuse(const Caller& caller, std::string_view what) const;
  Status why_refused(const Caller& caller, std::string_view what) const;
  /// For a name in a request of the text protocol, where `logs#3` is a partition of `logs`.
  Status check_topic(Caller& caller, metadata::Operation operation, std::string_view name) const;
  bool may_use_topic(Caller& caller, metadata::Operation operation, std::string_view name) const;
  /// The exceptions to acls_for().
  bool is_allowed_otherwise(Caller& caller, Action action, std::string_view topic) const;
  bool denies(const Caller& caller, metadata::Operation operation, std::string_view topic) const;
  bool has_password(const Caller& caller) const;
  bool has_expired(const TokenUser& user) const { return clock_ == nullptr || clock_->wall_ms() >= user.expires_ms; }
  bool names_local_user(const TokenUser& user) const;
  void use(metadata::AccessPtr access);

  metadata::MetadataClient& metadata_;
  const io::Loop* const clock_;
  const metadata::AccessPtr nobody_;  // allows nothing; used while the first user is awaited
  const bool requires_login_;
  const bool was_damaged_;  // AtStart::is_damaged
  const OtherLogins other_logins_;
  metadata::AccessPtr access_;
  metadata::QuotasPtr quotas_;
  std::set<std::string, std::less<>> anonymous_hosts_;  // of access_
  std::function<void()> changed_;
  bool in_cluster_ = false;  // the cluster's metadata has arrived
  bool allows_all_ = false;
  metadata::MetadataClient::Subscription changes_;
};

/// The word for an operation or a resource, such as "write" or "topic".
std::string_view word_for(metadata::Operation operation);
std::string_view word_for(metadata::Resource resource);

}  // namespace walrus::access
