#include "mirror/acl_sync.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/name_pattern.h"
#include "admin/users.h"
#include "base/log.h"
#include "kafka_protocol/acls.h"
#include "kafka_protocol/topic_names.h"
#include "metadata/await_proposal.h"
#include "metadata/state/access/access_changes.h"
#include "metadata/state/mirrors/copied_offsets.h"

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

using TopicNames = std::set<std::string_view>;

bool covers_one_of(const Acl& acl, const TopicNames& topics) {
  if (acl.resource != metadata::Resource::kTopic) return false;
  if (acl.name == metadata::kAny && !acl.prefixed) return !topics.empty();
  const auto first = topics.lower_bound(acl.name);
  return first != topics.end() && (acl.prefixed ? first->starts_with(acl.name) : *first == acl.name);
}

TopicNames mirrored_topics(const metadata::View& view, const metadata::MirrorInfo& mirror) {
  TopicNames topics;
  for (const metadata::TopicPtr& topic : metadata::topics_of(view, mirror)) topics.insert(topic->name);
  return topics;
}

/// The ACLs here that the mirror would copy, but that the source lacks. The ALLOWs of administrators are left out, and
/// so are the implicit ones, which a source does not list.
std::vector<Acl> acls_only_here(const metadata::View& view, const metadata::MirrorInfo& mirror,
                                const std::set<Acl>& wanted) {
  std::vector<Acl> found;
  const auto users = admin::NamePattern::compile(mirror.config.acl_users());
  if (!users || !view.access()) return found;
  for (const Acl& acl : view.access()->acls) {
    if (acl.resource == metadata::Resource::kCluster || wanted.contains(acl)) continue;
    const Acl of_administrator{
        .resource = metadata::Resource::kCluster, .name = std::string(metadata::kClusterName), .user = acl.user};
    const bool is_exempt = metadata::is_implicit(view.access(), acl) || view.access()->acls.contains(of_administrator);
    if (acl.deny || (users->matches(acl.user) && !is_exempt)) found.push_back(acl);
  }
  return found;
}

bool is_reversed(const metadata::View& view, const metadata::MirrorInfo& mirror) {
  return !mirror.reversals.empty() || std::ranges::any_of(metadata::topics_of(view, mirror), [&](const auto& topic) {
    return metadata::find_finished_reversal(view, *topic) != nullptr;
  });
}

/// A reversed site has the ACLs of its time as the active one, and no mirror has copied those. So what the source has
/// revoked since is removed here. ALLOWs stay if they cover only topics that the mirror does not fill, such as one with
/// records that were set aside. DENYs stay, too, since they may be meant for this site alone.
std::vector<Acl> revoked_since_reversal(const metadata::View& view, const metadata::MirrorInfo& mirror,
                                        const std::set<Acl>& wanted) {
  if (!is_reversed(view, mirror)) return {};
  std::vector<Acl> acls = acls_only_here(view, mirror, wanted);
  std::erase_if(acls, [&](const Acl& acl) { return acl.deny || metadata::is_copied_acl(view, acl); });
  if (acls.empty()) return acls;
  const TopicNames mirrored = mirrored_topics(view, mirror);
  TopicNames others;
  kafka::each_topic(view, [&](const metadata::TopicPtr& topic) {
    if (!mirrored.contains(topic->name)) others.insert(topic->name);
  });
  std::erase_if(acls, [&](const Acl& acl) { return covers_one_of(acl, others) && !covers_one_of(acl, mirrored); });
  return acls;
}

io::Flow<Status> revoke_own_acls(Context& context, const std::string& name, std::vector<Acl> acls) {
  const admin::ChangedAcls changed =
      co_await admin::change_some_acls(admin::Call::of_node(context.metadata), admin::AclChange::kRevoke, acls);
  for (const Acl& acl : std::span(acls).first(changed.count)) {
    log::info("mirror {}: {}", name, sanitized(admin::describe(admin::AclChange::kRevoke, acl)));
  }
  co_return changed.rest;
}

/// Warns of ACLs that will make this cluster differ from the source after a promotion. They are its own, or another
/// mirror's.
void name_further_acls(const metadata::View& view, const metadata::MirrorInfo& mirror, const std::set<Acl>& wanted,
                       Notices& notices) {
  const std::vector<Acl> only_here = acls_only_here(view, mirror, wanted);
  const auto warn_of = [&](std::string_view effect, const auto& is_meant) {
    const auto first = std::ranges::find_if(only_here, is_meant);
    if (first == only_here.end()) return;
    notices.add_warning(fmt::format("{} ACLs here {} than the source's, such as: {}. acl remove deletes one",
                                    std::ranges::count_if(only_here, is_meant), effect,
                                    admin::describe(admin::AclChange::kGrant, *first)));
  };
  const TopicNames topics = mirrored_topics(view, mirror);
  warn_of("allow more on mirrored topics", [&](const Acl& acl) { return !acl.deny && covers_one_of(acl, topics); });
  if (is_reversed(view, mirror)) warn_of("deny more", [](const Acl& acl) { return acl.deny; });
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
  if (wanted) copied = co_await revoke_own_acls(context, name, revoked_since_reversal(*view, *mirror, *wanted));
  if (copied) copied = co_await copy_differences(context, name, differences_to(*view, *mirror, *wanted));
  const metadata::ViewPtr after = context.metadata.view();
  const metadata::MirrorPtr now = metadata::find_mirror(*after, name);
  if (copied && now) name_further_acls(*after, *now, *wanted, notices);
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
