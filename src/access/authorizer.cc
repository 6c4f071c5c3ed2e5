#include "access/authorizer.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/refusal_log.h"
#include "metadata/state/access/provider_prefix.h"
#include "metadata/state/access/subject.h"
#include "metadata/state/access/unknown_groups.h"

namespace walrus::access {

using metadata::Operation;
using metadata::Resource;

namespace {

std::string describe(Operation operation, Resource resource, std::string_view name) {
  if (resource == Resource::kCluster) {
    return operation == Operation::kDescribe ? "see the cluster" : "administer the cluster";
  }
  return fmt::format("{} {} {}", word_for(operation), word_for(resource), name.substr(0, limits::kMaxTopicNameBytes));
}

/// A hint to append to a refusal. Empty unless the only DENY is that of a group which the token does not list.
std::string note_on_groups(const metadata::AccessPtr& access, const Caller& caller, Operation operation,
                           Resource resource, std::string_view name) {
  metadata::Access::Client client = caller.client();
  if (!access || !metadata::has_unknown_groups(client.groups)) return "";
  if (!access->denies(client, operation, resource, name)) return "";
  client.groups = metadata::known_groups(client.groups);
  if (access->denies(client, operation, resource, name)) return "";
  return ": the token does not list the user's groups, so the DENY of every group applies; check that "
         "--oidc-groups-claim names a claim in which the provider sends a list (in --oidc-providers-file: "
         "groups-claim)";
}

/// A hint to append to a refusal. Empty unless a user with a password has the short name of the client's certificate.
std::string note_on_certificate(const metadata::AccessPtr& access, const Caller& caller) {
  if (!access || caller.subject.empty() || !access->users.contains(caller.short_name)) return "";
  return fmt::format(": what ACLs allow {} is for the user with that name and a password, so name the whole subject",
                     caller.short_name);
}

}  // namespace

std::string_view word_for(Operation operation) {
  switch (operation) {
    case Operation::kAll:
      return "all";
    case Operation::kRead:
      return "read";
    case Operation::kWrite:
      return "write";
    case Operation::kCreate:
      return "create";
    case Operation::kDelete:
      return "delete";
    case Operation::kAlter:
      return "alter";
    case Operation::kDescribe:
      return "describe";
    case Operation::kClusterAction:
      return "cluster_action";
    case Operation::kDescribeConfigs:
      return "describe_configs";
    case Operation::kAlterConfigs:
      return "alter_configs";
    case Operation::kIdempotentWrite:
      return "idempotent_write";
  }
  return "";
}

std::string_view word_for(Resource resource) {
  switch (resource) {
    case Resource::kTopic:
      return "topic";
    case Resource::kGroup:
      return "group";
    case Resource::kCluster:
      return "cluster";
    case Resource::kTransactionalId:
      return "transactional-id";
  }
  return "";
}

Authorizer::Authorizer(metadata::MetadataClient& metadata, const AtStart& start, const io::Loop* clock)
    : metadata_(metadata),
      clock_(clock),
      nobody_(start.awaits_user ? std::make_shared<const metadata::Access>() : nullptr),
      requires_login_(start.requires_login),
      was_damaged_(start.is_damaged),
      other_logins_(start.other_logins) {
  use(start.stored ? start.stored : nobody_);
  follow(*metadata.view());
  changes_ = metadata.subscribe([this](const metadata::ViewPtr&, const metadata::ViewPtr& now) { follow(*now); });
}

void Authorizer::follow(const metadata::View& view) {
  if (view.version() == 0) return;
  in_cluster_ = true;
  quotas_ = view.quotas();
  use(view.access() ? view.access() : nobody_);
}

void Authorizer::use(metadata::AccessPtr access) {
  allows_all_ = in_cluster_ && access == nullptr && !requires_login_;
  if (access == access_) return;
  access_ = std::move(access);
  if (access_) anonymous_hosts_ = access_->anonymous_hosts();
  if (changed_) changed_();
}

Status Authorizer::check_current() const {
  if (!in_cluster_) return fail(ErrorCode::kRaftNotInitialized);
  if (nobody_ && access_ == nobody_) return fail(ErrorCode::kUnavailable, "the cluster's first user is being made");
  return {};
}

bool Authorizer::may_name_other_login(std::string_view name) const {
  const OtherLogins& logins = other_logins_;
  if (logins.certificates) return true;
  if (name.starts_with(metadata::kGroupPrefix) || !metadata::provider_prefix_in(name).empty()) {
    return logins.default_provider || logins.named_providers;
  }
  return logins.default_provider && name.starts_with(logins.token_prefix);
}

void Authorizer::log_in_certificate(Caller& caller, const std::string& subject) const {
  caller.user = subject;
  caller.subject = subject;
  caller.short_name = metadata::short_name_of(subject);
  const std::string& of_tokens = other_logins_.token_prefix;
  if (!of_tokens.empty() && caller.short_name.starts_with(of_tokens)) caller.short_name.clear();
}

bool Authorizer::has_password(const Caller& caller) const {
  if (!access_) return false;
  const auto user = access_->users.find(caller.user);
  if (user == access_->users.end()) return false;
  const auto credentials = std::views::values(user->second.credentials);
  return std::ranges::count(credentials, caller.stored_key, &security::ScramCredential::stored_key) > 0;
}

bool Authorizer::names_local_user(const TokenUser& user) const {
  if (access_->users.contains(user.name)) return true;
  // Earlier versions allowed user names that begin with the prefix of groups.
  for (auto local = access_->users.lower_bound(metadata::kGroupPrefix);
       local != access_->users.end() && local->first.starts_with(metadata::kGroupPrefix); ++local) {
    if (std::ranges::binary_search(user.groups, local->first)) return true;
  }
  return false;
}

Status Authorizer::check_token_user(const TokenUser& user) const {
  WALRUS_TRY(check_current());
  if (!metadata_.view()->has(metadata::Feature::kTokens)) {
    return fail(ErrorCode::kUnavailable, "tokens need metadata level 9, and so the upgrade of all nodes");
  }
  if (!access_) {
    return fail(ErrorCode::kLoginFailed,
                "the cluster has no users, so every token would allow everything: add an administrator first");
  }
  if (has_expired(user)) return fail(ErrorCode::kLoginFailed, "the token has expired");
  const bool reserved =
      user.name == metadata::kAny || user.name == metadata::kAnonymous || user.name.starts_with(metadata::kGroupPrefix);
  const bool like_subject = user.name == user.claim && user.name.contains('=');
  if (!reserved && !like_subject && !names_local_user(user)) return {};
  return fail(ErrorCode::kLoginFailed,
              "the token has the name of a local user, of a certificate, or one that is reserved");
}

bool Authorizer::lacks_login(const Caller& caller) const {
  if (caller.token) return !access_ || has_expired(*caller.token) || names_local_user(*caller.token);
  if (!caller.subject.empty()) return access_ && access_->users.contains(caller.user);
  return caller.by_password() ? !has_password(caller) : (requires_login_ || caller.needs_login) && !caller.logged_in();
}

bool Authorizer::may(Caller& caller, Operation operation, Resource resource, std::string_view name) const {
  if (!access_) return !lacks_login(caller);
  Caller::Known& known = caller.known;
  if (known.access == access_ && known.operation == operation && known.resource == resource && known.name == name) {
    return !caller.token || !has_expired(*caller.token);
  }
  const metadata::Access::Client client = caller.client();
  const bool allowed =
      !lacks_login(caller) && (access_->allows(client, operation, resource, name) ||
                               (resource == Resource::kTopic && operation == Operation::kCreate &&
                                access_->allows(client, operation, Resource::kCluster, metadata::kClusterName)));
  if (allowed) known = {.access = access_, .operation = operation, .resource = resource, .name = std::string(name)};
  return allowed;
}

Status Authorizer::check(Caller& caller, Operation operation, Resource resource, std::string_view name) const {
  if (may(caller, operation, resource, name)) return {};
  return refuse(caller,
                describe(operation, resource, name) + note_on_groups(access_, caller, operation, resource, name));
}

Status Authorizer::refuse(const Caller& caller, std::string_view what) const {
  if (nobody_ && access_ == nobody_) return check_current();
  if (was_damaged_ && !in_cluster_) {
    return fail(ErrorCode::kUnavailable,
                "this node's metadata is damaged, and it allows nothing until a Raft leader has sent it anew: start "
                "the nodes that are down, or ask another node");
  }
  Status refusal = why_refused(caller, what);
  log_refusal(fmt::format("client {}: {}", caller.address, refusal.error().message()));
  return refusal;
}

Status Authorizer::why_refused(const Caller& caller, std::string_view what) const {
  if (!caller.logged_in()) return fail(ErrorCode::kNotAllowed, fmt::format("log in first, to {}", what));
  if (caller.token && lacks_login(caller)) {
    return fail(ErrorCode::kNotAllowed,
                fmt::format("the token of user {} {}", caller.user,
                            has_expired(*caller.token) ? "has expired: log in again" : "names a local user now"));
  }
  if (!caller.subject.empty() && lacks_login(caller)) {
    return fail(ErrorCode::kNotAllowed,
                fmt::format("user {} has a password, so no certificate logs in with that name", caller.user));
  }
  if (lacks_login(caller)) {
    const bool deleted = !access_ || !access_->users.contains(caller.user);
    return fail(
        ErrorCode::kNotAllowed,
        fmt::format("user {} {}", caller.user, deleted ? "was deleted" : "has another password now: log in again"));
  }
  return fail(ErrorCode::kNotAllowed,
              fmt::format("user {} has no right to {}{}", caller.user, what, note_on_certificate(access_, caller)));
}

Status Authorizer::check_writer(Caller& caller) const {
  const bool writes = !access_ || access_->allows_any(caller.client(), Operation::kWrite, Resource::kTopic) ||
                      access_->allows_any(caller.client(), Operation::kIdempotentWrite, Resource::kCluster);
  if (writes && !lacks_login(caller)) return {};
  return refuse(
      caller, "write any topic" + note_on_groups(access_, caller, Operation::kWrite, Resource::kTopic, metadata::kAny));
}

bool Authorizer::may_see_topic(Caller& caller, std::string_view name) const {
  if (!access_ || name != metadata::kAny) return may(caller, Operation::kDescribe, Resource::kTopic, name);
  return !lacks_login(caller) && access_->allows_all(caller.client(), Operation::kDescribe, Resource::kTopic);
}

bool Authorizer::may_see_group(Caller& caller, std::string_view name) const {
  return may(caller, Operation::kDescribe, Resource::kCluster, metadata::kClusterName) ||
         may(caller, Operation::kDescribe, Resource::kGroup, name);
}

Status Authorizer::check_topic(Caller& caller, Operation operation, std::string_view name) const {
  if (may_use_topic(caller, operation, name)) return {};
  const std::string_view topic = metadata::topic_of_partition_name(name).value_or(name);
  return refuse(caller, describe(operation, Resource::kTopic, topic) +
                            note_on_groups(access_, caller, operation, Resource::kTopic, topic));
}

bool Authorizer::may_use_topic(Caller& caller, Operation operation, std::string_view name) const {
  const auto topic = metadata::topic_of_partition_name(name);
  if (!topic) return may(caller, operation, Resource::kTopic, name);
  // A topic from an earlier version may be named like a partition. The error does not reveal whether one exists.
  const metadata::PartitionPtr partition = metadata_.view()->find_partition(name);
  const auto [granted, other] = partition && partition->index == 0 ? std::pair(name, *topic) : std::pair(*topic, name);
  return !denies(caller, operation, other) && may(caller, operation, Resource::kTopic, granted);
}

Status Authorizer::check(Caller& caller, Action action, std::string_view topic, std::string_view group) const {
  // Another shard may have the metadata already, and would execute the request.
  if (!in_cluster_ && action != Action::kReadMetrics) return check_current();
  if (action == Action::kRegisterProducer) return check_writer(caller);
  if (action == Action::kListTopics && needs_authentication(caller)) return refuse(caller, "list topics");
  if (is_allowed_otherwise(caller, action, topic)) return {};
  const RequiredAcls required = acls_for(action);
  if (required.topic) WALRUS_TRY(check_topic(caller, *required.topic, topic));
  if (required.group) WALRUS_TRY(check(caller, *required.group, Resource::kGroup, group));
  if (required.cluster) WALRUS_TRY(check(caller, *required.cluster, Resource::kCluster));
  if (action == Action::kWriteDeadLetters && denies(caller, Operation::kCreate, topic) && !knows_topic(topic)) {
    return refuse(caller, describe(Operation::kCreate, Resource::kTopic, topic));
  }
  return {};
}

bool Authorizer::is_allowed_otherwise(Caller& caller, Action action, std::string_view topic) const {
  switch (action) {
    case Action::kChangeOwnPassword:
      return caller.by_password() && !lacks_login(caller);
    case Action::kEnsureTopic:
      return may_use_topic(caller, Operation::kDescribe, topic) && knows_topic(topic);
    case Action::kDeleteTopic:
      return may(caller, Operation::kDelete, Resource::kCluster, metadata::kClusterName) &&
             !denies(caller, Operation::kDelete, topic);
    default:
      return false;
  }
}

bool Authorizer::denies(const Caller& caller, Operation operation, std::string_view topic) const {
  return access_ && access_->denies(caller.client(), operation, Resource::kTopic, topic);
}

bool Authorizer::needs_authentication(const Caller& caller) const {
  if (lacks_login(caller)) return true;
  if (!access_ || caller.logged_in()) return false;
  return !anonymous_hosts_.contains(metadata::kAny) && !anonymous_hosts_.contains(caller.address);
}

std::uint64_t Authorizer::bytes_per_second(const Caller& caller) const {
  if (!access_) return 0;
  const auto user = access_->users.find(caller.user);
  return user == access_->users.end() ? 0 : user->second.bytes_per_second;
}

}  // namespace walrus::access
