#include "mirror/acl_sync.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "admin/name_pattern.h"
#include "admin/users.h"
#include "base/log.h"
#include "kafka_protocol/acls.h"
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

constexpr auto kSecurityDisabled = static_cast<kafka::KafkaError>(54);

/// A DENY for a network, or for a host that is no address, is widened to all hosts, so that it lets nobody in.
std::optional<Acl> acl_here(kafka::CreateAclsRequest::Acl told, Notices& notices) {
  auto acl = admin::checked_new_acl(kafka::acl_of(told));
  if (acl) return *std::move(acl);
  const bool denies = told.permission == kafka::Permission::kDeny;
  const std::string what =
      fmt::format("{} for {} from {} on {} (operation {}, resource type {})", denies ? "a DENY" : "an ALLOW",
                  told.principal, told.host, told.name, told.operation, told.resource);
  told.host = metadata::kAny;
  if (auto widened = admin::checked_new_acl(kafka::acl_of(told)); widened && denies) {
    notices.add_warning(what + " applies to all hosts here, since an ACL can name only one address");
    return *std::move(widened);
  }
  notices.add_warning(fmt::format("{} is not copied: {}", what, acl.error().detail));
  return std::nullopt;
}

io::Flow<Result<std::set<Acl>>> read_source_acls(Source& source, Notices& notices) {
  WALRUS_CO_ASSIGN(const auto users, admin::NamePattern::compile(source.config().acl_users()));
  const kafka::DescribeAclsRequest request{.filter = {.pattern = kafka::PatternType::kAny}};
  WALRUS_CO_ASSIGN(const auto response,
                   co_await source.any_broker().call<kafka::DescribeAclsResponse>(kDescribeAcls, request));
  if (response.error == kSecurityDisabled) {
    co_return fail(ErrorCode::kUnavailable, "the source has no authorizer, so leave out --acls");
  }
  if (response.error != kafka::KafkaError::kNone) {
    co_return fail(ErrorCode::kUnavailable, "the source answers " + name_of(response.error));
  }
  std::set<Acl> acls;
  for (const auto& resource : response.resources) {
    if (resource.type == static_cast<std::int8_t>(metadata::Resource::kCluster)) continue;
    for (const auto& one : resource.acls) {
      std::string_view user = one.principal;
      if (user.starts_with("User:")) user.remove_prefix(user.find(':') + 1);
      // An ALLOW for everybody may be selected, so the DENYs of all users are needed.
      if (one.permission != kafka::Permission::kDeny && !users.matches(user)) continue;
      const kafka::CreateAclsRequest::Acl told{resource.type, resource.name, resource.pattern, one.principal,
                                               one.host,      one.operation, one.permission};
      if (auto acl = acl_here(told, notices)) acls.insert(*std::move(acl));
    }
  }
  if (acls.size() <= limits::kMaxAcls) co_return acls;
  co_return fail(ErrorCode::kUnavailable, fmt::format("there are more than {}", limits::kMaxAcls));
}

/// Changes that restrict access come first, so that nobody is let in between two commands.
std::vector<AclDifference> differences_to(const metadata::View& view, const metadata::MirrorInfo& mirror,
                                          const std::set<Acl>& wanted) {
  const std::vector<Acl> here = admin::acls_of(view);
  std::vector<AclDifference> differences;
  for (const Acl& acl : wanted) {
    const bool is_of_other_mirror = !mirror.acls->contains(acl) && metadata::is_copied_acl(view, acl);
    if (!std::ranges::binary_search(here, acl) || is_of_other_mirror) {
      differences.push_back({acl, admin::AclChange::kGrant});
    }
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
    for (; first != next; ++first) {
      log::info("mirror {}: {}", name, sanitized(admin::describe(first->change, first->acl)));
    }
  }
  co_return Status();
}

/// Warns of ALLOWs on mirrored topics that the source does not have. They are this cluster's own, as after a reversal,
/// or another mirror's. The ACLs of administrators are left out.
void name_further_allows(const metadata::View& view, const metadata::MirrorInfo& mirror, const std::set<Acl>& wanted,
                         Notices& notices) {
  const auto users = admin::NamePattern::compile(mirror.config.acl_users());
  if (!users || !view.access()) return;
  std::set<std::string_view> topics;
  for (const metadata::TopicPtr& topic : metadata::topics_of(view, mirror)) topics.insert(topic->name);
  std::vector<const Acl*> further;
  for (const Acl& acl : view.access()->acls) {
    if (acl.deny || acl.resource != metadata::Resource::kTopic || wanted.contains(acl) || !users->matches(acl.user)) {
      continue;
    }
    const bool is_for_all = acl.name == metadata::kAny && !acl.prefixed;
    const auto first = is_for_all ? topics.begin() : topics.lower_bound(acl.name);
    if (first == topics.end() ||
        !(is_for_all || *first == acl.name || (acl.prefixed && first->starts_with(acl.name)))) {
      continue;
    }
    const Acl of_administrator{
        .resource = metadata::Resource::kCluster, .name = std::string(metadata::kClusterName), .user = acl.user};
    if (!view.access()->acls.contains(of_administrator)) further.push_back(&acl);
  }
  if (further.empty()) return;
  notices.add_warning(
      fmt::format("{} ACLs here allow more on mirrored topics than the source's, such as: {}. acl remove deletes one",
                  further.size(), admin::describe(admin::AclChange::kGrant, *further.front())));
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
  const metadata::ViewPtr after = context.metadata.view();
  const metadata::MirrorPtr now = metadata::find_mirror(*after, name);
  if (copied && now) name_further_allows(*after, *now, *wanted, notices);
  if (!copied) notices.add_problem("ACLs are not copied: " + reason_of(copied.error()));
  const auto admits_anybody = [](const Acl& acl) {
    return !acl.deny && (acl.user == metadata::kAny || acl.user == metadata::kAnonymous);
  };
  if (wanted && std::ranges::any_of(*wanted, admits_anybody)) {
    notices.add_warning(
        "an ALLOW for * or ANONYMOUS is copied. It also admits clients without a login, unless the nodes have "
        "--require-login");
  } else if (wanted && !wanted->empty() && metadata::is_open_to_all(view->access())) {
    notices.add_warning(
        "ACLs are copied, but this cluster admits clients without a login: acl remove ANONYMOUS ends that");
  }
  co_return notices;
}

}  // namespace walrus::mirror
