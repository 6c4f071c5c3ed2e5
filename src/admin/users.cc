#include "admin/users.h"

#include <fmt/core.h>

#include <string_view>
#include <utility>

#include "base/ip_address.h"
#include "base/limits.h"
#include "base/text_encoding.h"
#include "metadata/state/access/access_changes.h"
#include "security/scram.h"

namespace walrus::admin {
namespace {

using access::Action;

/// A DENY for `User:shop` or `group:staff` would be listed, and keep nobody out.
Status check_denied_user(const metadata::Acl& acl, const metadata::View& view) {
  constexpr std::string_view kUserType = "User:";
  using metadata::kGroupPrefix;
  if (!acl.deny || (view.access() && view.access()->users.contains(acl.user))) return {};
  const auto misspelt = [&acl](std::string_view type, std::string_view meant) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("a DENY for the user {} would match nobody; name {}{}",
                                                         acl.user, meant, acl.user.substr(type.size())));
  };
  if (acl.user.starts_with(kUserType)) return misspelt(kUserType, "");
  if (lower_case(acl.user).starts_with(lower_case(kGroupPrefix)) && !acl.user.starts_with(kGroupPrefix)) {
    return misspelt(kGroupPrefix, kGroupPrefix);
  }
  return {};
}

void change_acls_from(std::size_t first, const Call& call, AclChange change, std::vector<metadata::Acl> acls,
                      AclsDone done) {
  metadata::Command command;
  metadata::ChangeRights& list = *command.mutable_change_rights();
  std::size_t end = first;
  for (std::size_t bytes = 0; end < acls.size() && bytes < limits::kMaxCommandBytes / 2; ++end) {
    metadata::Right& written = change == AclChange::kGrant ? *list.add_add() : *list.add_remove();
    metadata::write_acl(acls[end], written);
    bytes += written.ByteSizeLong();
  }
  auto go_on = [first, end, call, change, acls = std::move(acls),
                done = std::move(done)](const Status& outcome) mutable {
    for (std::size_t i = first; i < end && call.change.empty(); ++i) call.audit(describe(change, acls[i]), outcome);
    if (outcome && end < acls.size()) return change_acls_from(end, call, change, std::move(acls), std::move(done));
    call.audit(outcome);
    done(outcome ? end : first, outcome);
  };
  propose(call, [command = std::move(command)](const metadata::View&) { return command; }, std::move(go_on));
}

}  // namespace

void set_user(const Call& call, metadata::SetUser user, io::Done done) {
  const bool own_password = call.caller && user.name() == call.caller->user &&
                            user.must() == metadata::SetUser::BE_KNOWN && !user.administrator() &&
                            !user.has_bytes_per_second() && user.forget().empty();
  metadata::Command command;
  *command.mutable_set_user() = std::move(user);
  command.mutable_set_user()->set_secret(security::random_bytes(32));
  change_cluster(
      call, own_password ? Action::kChangeOwnPassword : Action::kAlterCluster, {},
      [command = std::move(command)](const metadata::View&) { return command; }, std::move(done));
}

void delete_user(const Call& call, std::string user, io::Done done) {
  metadata::Command command;
  command.mutable_delete_user()->set_name(std::move(user));
  change_cluster(
      call, Action::kAlterCluster, {}, [command = std::move(command)](const metadata::View&) { return command; },
      std::move(done));
}

void set_quota(const Call& call, std::string user, std::uint64_t bytes_per_second, io::Done done) {
  auto plan = [user = std::move(user), bytes_per_second](const metadata::View& view) -> Result<metadata::Command> {
    metadata::Command command;
    if (!view.access() || !view.access()->users.contains(user)) {
      if (bytes_per_second != 0) {
        return fail(ErrorCode::kInvalidArgument, "there is no user " + user + ": give it a password first");
      }
      command.mutable_noop();
      return command;
    }
    command.mutable_set_user()->set_name(user);
    command.mutable_set_user()->set_must(metadata::SetUser::BE_KNOWN);
    command.mutable_set_user()->set_bytes_per_second(bytes_per_second);
    return command;
  };
  change_cluster(call, Action::kAlterClusterConfigs, {}, std::move(plan), std::move(done));
}

std::vector<metadata::Acl> acls_of(const metadata::View& view) {
  const auto& acls = view.access() ? view.access()->acls : metadata::all_acls(metadata::kAnonymous);
  return {acls.begin(), acls.end()};
}

Status check_new_acl(const metadata::Acl& acl) {
  if (acl.name.empty()) {
    return fail(ErrorCode::kInvalidArgument, "the name of the resource is empty; the literal name * means all");
  }
  metadata::Right written;
  metadata::write_acl(acl, written);
  WALRUS_TRY(metadata::read_acl(written));
  if (acl.host != metadata::kAny && !canonical_address(acl.host)) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the host '{}' is no IP address; names and networks match no client", acl.host));
  }
  const bool names_cluster = acl.name == metadata::kClusterName || (acl.name == metadata::kAny && !acl.prefixed);
  if (acl.resource == metadata::Resource::kCluster && !names_cluster) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("the name of the cluster is {}", metadata::kClusterName));
  }
  return {};
}

std::string describe(AclChange change, const metadata::Acl& acl) {
  return fmt::format("{} {}{} {} {} {}{} from {}", change == AclChange::kGrant ? "grant" : "revoke",
                     acl.deny ? "deny " : "", acl.user, access::word_for(acl.operation), access::word_for(acl.resource),
                     acl.name, acl.prefixed ? "…" : "", acl.host);
}

void change_acls(const Call& call, AclChange change, std::vector<metadata::Acl> acls, AclsDone done) {
  if (acls.empty()) return done(0, {});
  auto begin = [call, change, acls = std::move(acls), done = std::move(done)](const auto& view) mutable {
    if (!view) return done(0, fail(view.error()));
    for (std::size_t i = 0; change == AclChange::kGrant && i < acls.size(); ++i) {
      Status valid = check_new_acl(acls[i]);
      if (valid) valid = check_denied_user(acls[i], **view);
      if (valid) continue;
      call.audit(valid);
      return done(0, valid);
    }
    change_acls_from(0, call, change, std::move(acls), std::move(done));
  };
  current_view(call, Action::kAlterCluster, {}, std::move(begin));
}

}  // namespace walrus::admin
