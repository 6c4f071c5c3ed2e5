#include "metadata/state/access/access_changes.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/limits.h"
#include "metadata/state/feature_level.h"

namespace walrus::metadata {
namespace {

constexpr std::size_t kMaxNameBytes = 1'024;  // in an ACL; topics, groups and users have shorter ones

std::optional<security::ScramHash> known_hash(std::uint32_t number) {
  for (const security::ScramHash hash : security::kScramHashes) {
    if (static_cast<std::uint32_t>(hash) == number) return hash;
  }
  return std::nullopt;
}

/// A copy of `before` to change. If the cluster had no ACLs, unauthenticated clients keep their full access.
std::shared_ptr<Access> next_of(const AccessPtr& before) {
  if (before) return std::make_shared<Access>(*before);
  auto access = std::make_shared<Access>();
  access->acls = all_acls(kAnonymous);
  return access;
}

Status read_credentials(const google::protobuf::RepeatedPtrField<ScramCredential>& from, UserInfo& to) {
  for (const ScramCredential& read : from) {
    const auto hash = known_hash(read.hash());
    if (!hash || read.stored_key().empty() || read.server_key().empty()) {
      return fail(ErrorCode::kInvalidArgument, "a credential of an unknown kind");
    }
    to.credentials[*hash] = {.salt = read.salt(),
                             .iterations = read.iterations(),
                             .stored_key = read.stored_key(),
                             .server_key = read.server_key()};
  }
  return {};
}

std::unexpected<Error> refuse_without_administrator() {
  return fail(ErrorCode::kRefused, "nobody could administer the cluster any more");
}

Status check_bounds(const Access& access) {
  if (access.users.size() > limits::kMaxUsers) {
    return fail(ErrorCode::kRefused, fmt::format("the cluster has {} users, the most there can be", limits::kMaxUsers));
  }
  if (access.acls.size() <= limits::kMaxAcls) return {};
  return fail(ErrorCode::kRefused, fmt::format("the cluster has {} rights, the most there can be", limits::kMaxAcls));
}

}  // namespace

Result<AccessPtr> set_user(const AccessPtr& before, const SetUser& command, bool in_use) {
  const bool known = before && before->users.contains(command.name());
  if (command.must() == SetUser::BE_FIRST && has_users(before)) return before;
  if (command.must() == SetUser::BE_NEW && known) return fail(ErrorCode::kExists, "user " + command.name());
  if (command.must() == SetUser::BE_KNOWN && !known) return fail(ErrorCode::kNotFound, "no user " + command.name());
  if (command.name().empty() || command.name().size() > limits::kMaxTopicNameBytes || command.name() == kAny ||
      command.name() == kAnonymous) {
    return fail(ErrorCode::kInvalidArgument, "a user cannot have the name '" + command.name() + "'");
  }
  auto after = next_of(before);
  UserInfo& user = after->users[command.name()];
  WALRUS_TRY(read_credentials(command.credentials(), user));
  for (const std::uint32_t hash : command.forget()) {
    const auto forgotten = known_hash(hash);
    if (!forgotten || user.credentials.erase(*forgotten) == 0) {
      return fail(ErrorCode::kNotFound, fmt::format("user {} has no such credential", command.name()));
    }
  }
  if (command.has_bytes_per_second()) user.bytes_per_second = command.bytes_per_second();
  if (user.credentials.empty()) {
    if (command.forget().empty()) return fail(ErrorCode::kInvalidArgument, "a user needs a password");
    if (!after->has_administrator(command.name())) return refuse_without_administrator();
    after->users.erase(command.name());
  }
  if (command.administrator()) after->acls.merge(all_acls(command.name()));
  if (!before && !in_use && command.administrator()) {
    for (const Acl& acl : all_acls(kAnonymous)) after->acls.erase(acl);
  }
  if (after->secret.empty()) after->secret = command.secret();
  WALRUS_TRY(check_bounds(*after));
  return after;
}

Result<AccessPtr> delete_user(const AccessPtr& before, const DeleteUser& command) {
  if (!before || !before->users.contains(command.name())) {
    return fail(ErrorCode::kNotFound, "no user " + command.name());
  }
  auto after = next_of(before);
  after->users.erase(command.name());
  std::erase_if(after->acls, [&](const Acl& acl) { return acl.user == command.name(); });
  if (!after->has_administrator()) return refuse_without_administrator();
  return after;
}

Result<AccessPtr> change_acls(const AccessPtr& before, const ChangeRights& command, std::uint32_t level) {
  auto after = next_of(before);
  for (const Right& removed : command.remove()) {
    WALRUS_ASSIGN(const Acl acl, read_acl(removed));
    after->acls.erase(acl);
    after->granted_to_anonymous.erase(acl);
  }
  for (const Right& added : command.add()) {
    WALRUS_ASSIGN(Acl acl, read_acl(added));
    if (level_has(level, Feature::kGrantsToAnonymous) && is_implicit(after, acl)) {
      after->granted_to_anonymous.insert(acl);
    }
    after->acls.insert(std::move(acl));
  }
  WALRUS_TRY(check_bounds(*after));
  if (!after->has_administrator()) return refuse_without_administrator();
  return after;
}

void write_acl(const Acl& from, Right& to) {
  to.set_user(from.user);
  to.set_host(from.host);
  to.set_operation(static_cast<std::uint32_t>(from.operation));
  to.set_resource(static_cast<std::uint32_t>(from.resource));
  to.set_prefixed(from.prefixed);
  to.set_name(from.name);
  to.set_deny(from.deny);
}

Result<Acl> read_acl(const Right& from) {
  const bool known_operation = from.operation() >= static_cast<std::uint32_t>(Operation::kAll) &&
                               from.operation() <= static_cast<std::uint32_t>(Operation::kIdempotentWrite);
  const bool known_resource = from.resource() >= static_cast<std::uint32_t>(Resource::kTopic) &&
                              from.resource() <= static_cast<std::uint32_t>(Resource::kTransactionalId);
  const bool short_names =
      from.name().size() <= kMaxNameBytes && from.user().size() <= kMaxNameBytes && from.host().size() <= kMaxNameBytes;
  const bool named = !from.user().empty() && !from.host().empty() && (from.prefixed() || !from.name().empty());
  if (!known_operation || !known_resource || !short_names || !named) {
    return fail(ErrorCode::kInvalidArgument, "a right of an unknown kind");
  }
  return Acl{.resource = static_cast<Resource>(from.resource()),
             .prefixed = from.prefixed(),
             .name = from.name(),
             .user = from.user(),
             .host = from.host(),
             .operation = static_cast<Operation>(from.operation()),
             .deny = from.deny()};
}

void write_credential(security::ScramHash hash, const security::ScramCredential& from, ScramCredential& to) {
  to.set_hash(static_cast<std::uint32_t>(hash));
  to.set_salt(from.salt);
  to.set_iterations(from.iterations);
  to.set_stored_key(from.stored_key);
  to.set_server_key(from.server_key);
}

void write_access(const Access& from, Snapshot::Access& to) {
  for (const auto& [name, user] : from.users) {
    Snapshot::User& written = *to.add_users();
    written.set_name(name);
    written.set_bytes_per_second(user.bytes_per_second);
    for (const auto& [hash, credential] : user.credentials) {
      write_credential(hash, credential, *written.add_credentials());
    }
  }
  for (const Acl& acl : from.acls) write_acl(acl, *to.add_rights());
  for (const Acl& acl : from.granted_to_anonymous) write_acl(acl, *to.add_granted_to_anonymous());
  to.set_secret(from.secret);
}

Result<AccessPtr> read_access(const Snapshot::Access& from) {
  auto access = std::make_shared<Access>();
  access->secret = from.secret();
  for (const Snapshot::User& read : from.users()) {
    UserInfo user{.bytes_per_second = read.bytes_per_second()};
    const Status credentials = read_credentials(read.credentials(), user);
    if (!credentials || !access->users.emplace(read.name(), std::move(user)).second) {
      return fail(ErrorCode::kCorrupt, "snapshot: user " + read.name());
    }
  }
  for (const Right& read : from.rights()) {
    auto acl = read_acl(read);
    if (!acl || !access->acls.insert(*std::move(acl)).second) {
      return fail(ErrorCode::kCorrupt, "snapshot: a right of user " + read.user());
    }
  }
  for (const Right& read : from.granted_to_anonymous()) {
    auto acl = read_acl(read);
    if (!acl || !access->acls.contains(*acl)) return fail(ErrorCode::kCorrupt, "snapshot: a right of ANONYMOUS");
    access->granted_to_anonymous.insert(*std::move(acl));
  }
  return access;
}

}  // namespace walrus::metadata
