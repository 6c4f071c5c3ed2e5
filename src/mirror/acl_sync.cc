#include "mirror/acl_sync.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "admin/name_pattern.h"
#include "admin/users.h"
#include "base/log.h"
#include "kafka/handlers/acls.h"
#include "metadata/await_proposal.h"
#include "metadata/state/access/access_changes.h"

namespace walrus::mirror {
namespace {

using metadata::Acl;

struct AclDifference {
  Acl acl;
  admin::AclChange change;

  bool allows_more() const { return (change == admin::AclChange::kGrant) != acl.deny; }
};

/// A DENY that cannot be stored is a problem, since its user may be allowed more here.
io::Flow<Result<std::set<Acl>>> read_source_acls(Source& source, Notices& notices) {
  WALRUS_CO_ASSIGN(const auto users, admin::NamePattern::compile(source.config().acl_users()));
  const kafka::DescribeAclsRequest request{.filter = {.pattern = kafka::PatternType::kAny}};
  WALRUS_CO_ASSIGN(const auto response,
                   co_await source.any_broker().call<kafka::DescribeAclsResponse>(kDescribeAcls, request));
  if (response.error != kafka::KafkaError::kNone) {
    co_return fail(ErrorCode::kUnavailable, "the source answers " + name_of(response.error));
  }
  std::set<Acl> acls;
  for (const auto& resource : response.resources) {
    if (resource.type == static_cast<std::int8_t>(metadata::Resource::kCluster)) continue;
    for (const auto& one : resource.acls) {
      std::string_view user = one.principal;
      if (user.starts_with("User:")) user.remove_prefix(user.find(':') + 1);
      const bool denies = one.permission == kafka::Permission::kDeny;
      // A denial for everybody, or for a group, concerns the selected users, too.
      if (!users.matches(user) && !(denies && (user == metadata::kAny || user.starts_with(metadata::kGroupPrefix))))
        continue;
      auto acl = kafka::acl_of(
          {resource.type, resource.name, resource.pattern, one.principal, one.host, one.operation, one.permission});
      if (acl) {
        acls.insert(*std::move(acl));
        continue;
      }
      const std::string text =
          fmt::format("an ACL of {} on {} is not copied: {}", one.principal, resource.name, acl.error().detail);
      denies ? notices.add_problem(text) : notices.add_warning(text);
    }
  }
  if (acls.size() <= limits::kMaxAcls) co_return acls;
  co_return fail(ErrorCode::kUnavailable, fmt::format("there are more than {}", limits::kMaxAcls));
}

/// Those that allow less come first, so that nobody is let in between two commands.
std::vector<AclDifference> differences_to(const metadata::View& view, const metadata::MirrorInfo& mirror,
                                          const std::set<Acl>& wanted) {
  const std::vector<Acl> here = admin::acls_of(view);
  std::vector<AclDifference> differences;
  for (const Acl& acl : wanted) {
    if (!std::ranges::binary_search(here, acl)) differences.push_back({acl, admin::AclChange::kGrant});
  }
  for (const Acl& acl : *mirror.acls) {
    if (!wanted.contains(acl)) differences.push_back({acl, admin::AclChange::kRevoke});
  }
  std::ranges::sort(differences, {}, &AclDifference::allows_more);
  return differences;
}

io::Flow<Status> copy_differences(Context& context, const std::string& name,
                                  const std::vector<AclDifference>& differences) {
  for (auto next = differences.begin(); next != differences.end();) {
    metadata::Command command = command_for(name);
    metadata::ChangeMirror::CopyAcls& copy = *command.mutable_change_mirror()->mutable_copy_acls();
    auto first = next;
    for (std::size_t bytes = 0; next != differences.end() && bytes < limits::kMaxCommandBytes / 4; ++next) {
      metadata::Right& right = next->change == admin::AclChange::kGrant ? *copy.add_add() : *copy.add_remove();
      metadata::write_acl(next->acl, right);
      bytes += right.ByteSizeLong();
    }
    WALRUS_CO_TRY(co_await metadata::await_proposal(context.metadata, std::move(command)));
    for (; first != next; ++first) log::info("mirror {}: {}", name, shown(admin::describe(first->change, first->acl)));
  }
  co_return Status();
}

bool is_all_promoted(const metadata::MirrorInfo& mirror) {
  return mirror.partitions.empty() && !mirror.promoted.empty();
}

}  // namespace

io::Flow<Notices> sync_acls(Context& context, std::string name, Source& source) {
  Notices notices;
  const metadata::MirrorPtr before = metadata::find_mirror(*context.metadata.view(), name);
  if (source.config().acl_users().empty() || !before || is_all_promoted(*before)) co_return notices;
  const auto wanted = co_await read_source_acls(source, notices);
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::MirrorPtr mirror = metadata::find_mirror(*view, name);
  if (!mirror) co_return notices;
  Status copied = wanted ? Status() : fail(wanted.error());
  if (wanted) copied = co_await copy_differences(context, name, differences_to(*view, *mirror, *wanted));
  if (!copied) notices.add_problem("ACLs are not copied: " + reason_of(copied.error()));
  if (wanted && !wanted->empty() && metadata::is_open_to_all(view->access())) {
    notices.add_warning("ACLs are copied, but this cluster lets clients in without a login");
  }
  co_return notices;
}

}  // namespace walrus::mirror
