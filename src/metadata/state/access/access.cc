#include "metadata/state/access/access.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "base/ip_address.h"
#include "metadata/state/access/provider_prefix.h"
#include "metadata/state/access/subject.h"
#include "metadata/state/access/unknown_groups.h"

namespace walrus::metadata {
namespace {

/// Whether an ACL that allows `given` also allows `wanted`.
bool covers(Operation given, Operation wanted) {
  if (given == wanted || given == Operation::kAll) return true;
  if (wanted == Operation::kDescribe) {
    return given == Operation::kRead || given == Operation::kWrite || given == Operation::kDelete ||
           given == Operation::kAlter;
  }
  return wanted == Operation::kDescribeConfigs && given == Operation::kAlterConfigs;
}

/// Keycloak by default names a group by its path, such as /contractors/acme. Its members are also in each group that
/// the path names, which an operator may write with or without the slash in front.
bool is_on_path(std::string_view denied, std::string_view group) {
  if (!group.starts_with('/')) return denied.starts_with('/') && denied.substr(1) == group;
  const std::string path = std::string(group) + '/';
  return denied.starts_with('/') ? path.starts_with(std::string(denied) + '/')
                                 : path.contains('/' + std::string(denied) + '/');
}

/// A DENY applies to whoever may be in its group, and an ALLOW only to those whose token names exactly that group.
/// The user of a named identity provider is in no group of another one.
bool applies_to_groups(const Acl& acl, const Access::Client& client) {
  if (std::ranges::binary_search(client.groups, acl.user)) return true;
  if (!acl.deny || !acl.user.starts_with(kGroupPrefix)) return false;
  const std::string_view denied = acl.user;
  const std::string_view provider = provider_prefix_in(client.user);
  // A DENY from before there were named providers may have their form, and still mean a group of the default one.
  if (!provider.empty() && provider_prefix_in(denied.substr(kGroupPrefix.size())) != provider) return false;
  const std::string_view prefix = denied.substr(0, kGroupPrefix.size() + provider.size());
  return has_unknown_groups(client.groups) || std::ranges::any_of(client.groups, [&](std::string_view group) {
           return group.starts_with(prefix) && is_on_path(denied.substr(prefix.size()), group.substr(prefix.size()));
         });
}

/// A DENY for any of a certificate's names applies, as does one for its subject in another spelling.
bool applies_to_subject(const Acl& acl, std::string_view subject) {
  if (subject.empty()) return false;
  const std::string_view plain = without_alternative_name(subject);
  return same_subject(acl.user, subject) || same_subject(acl.user, plain) ||
         (acl.deny && (has_name(subject, acl.user) || same_attributes(acl.user, plain)));
}

/// A stored DENY for `user:shop` means `shop`, unless a user has that whole name.
bool applies_to_name(const Access& access, const Acl& acl, std::string_view user) {
  if (acl.user == kAny || acl.user == user) return true;
  return acl.deny && std::string_view(acl.user).substr(user_type_length(acl.user)) == user &&
         !access.users.contains(acl.user);
}

bool applies_to(const Access& access, const Acl& acl, const Access::Client& client) {
  const bool by_subject = applies_to_subject(acl, client.subject);
  const bool by_group = applies_to_groups(acl, client);
  if (!applies_to_name(access, acl, client.user) && !by_subject && !by_group) return false;
  // A CA does not know the cluster's users, so no certificate gets the rights of one who has a password.
  if (!acl.deny && !client.subject.empty() && access.users.contains(acl.user)) return false;
  if (acl.host == kAny || acl.host == client.address) return true;
  return acl.host.contains(':') && canonical_address(acl.host) == client.address;
}

/// The combined result of the ACLs that were checked so far.
struct Verdict {
  bool allowed = false;
  bool denied = false;

  void add(const Access& access, const Acl& acl, const Access::Client& client, Operation operation) {
    if (!applies_to(access, acl, client)) return;
    if (acl.deny) denied |= acl.operation == operation || acl.operation == Operation::kAll;
    if (!acl.deny) allowed |= covers(acl.operation, operation);
  }
};

/// Runs `visit` for each ACL with exactly this name, or exactly this prefix.
template <class Visit>
void for_each_acl(const std::set<Acl>& acls, Resource resource, bool prefixed, std::string_view name, Visit visit) {
  const Acl first{.resource = resource, .prefixed = prefixed, .name = std::string(name), .host = {}};
  for (auto acl = acls.lower_bound(first); acl != acls.end(); ++acl) {
    if (acl->resource != resource || acl->prefixed != prefixed || acl->name != name) return;
    visit(*acl);
  }
}

std::size_t common_length(std::string_view one, std::string_view other) {
  return static_cast<std::size_t>(std::ranges::mismatch(one, other).in1 - one.begin());
}

Verdict evaluate_acls(const Access& access, const Access::Client& client, Operation operation, Resource resource,
                      std::string_view name) {
  const std::set<Acl>& acls = access.acls;
  Verdict verdict;
  const auto add = [&](const Acl& acl) { verdict.add(access, acl, client, operation); };
  for_each_acl(acls, resource, false, name, add);
  for_each_acl(acls, resource, false, kAny, add);
  // Visits the prefixes of `name`, the longest first: each sorts before all names that begin with it.
  for (std::string_view rest = name;;) {
    const Acl after{.resource = resource,
                    .prefixed = true,
                    .name = std::string(rest) + '\0',  // the next name in their order
                    .host = {}};
    auto found = acls.lower_bound(after);
    if (found == acls.begin()) break;
    --found;
    if (found->resource != resource || !found->prefixed) break;
    const std::size_t common = common_length(found->name, rest);
    if (common == found->name.size()) {
      for_each_acl(acls, resource, true, found->name, add);
      if (common == 0) break;
      rest = rest.substr(0, common - 1);
    } else {
      rest = rest.substr(0, common);
    }
  }
  return verdict;
}

}  // namespace

bool Access::allows(const Client& client, Operation operation, Resource resource, std::string_view name) const {
  const Verdict verdict = evaluate_acls(*this, client, operation, resource, name);
  if (verdict.allowed || verdict.denied) return !verdict.denied;
  return resource == Resource::kTransactionalId && allows(client, Operation::kAll, Resource::kCluster, kClusterName);
}

bool Access::denies(const Client& client, Operation operation, Resource resource, std::string_view name) const {
  return evaluate_acls(*this, client, operation, resource, name).denied;
}

bool Access::allows_any(const Client& client, Operation operation, Resource resource) const {
  if (denies(client, operation, resource, resource == Resource::kCluster ? kClusterName : kAny)) return false;
  return std::ranges::any_of(acls, [&](const Acl& acl) {
    if (acl.resource != resource || acl.deny || !applies_to(*this, acl, client) || !covers(acl.operation, operation)) {
      return false;
    }
    // No real name contains '\0', so only a denial by prefix can match the extended name.
    return !denies(client, operation, resource, acl.prefixed ? acl.name + '\0' : acl.name);
  });
}

bool Access::allows_all(const Client& client, Operation operation, Resource resource) const {
  Verdict verdict;
  for (const Acl& acl : acls) {
    const bool of_all = acl.name == (acl.prefixed ? std::string_view() : kAny);
    if (acl.resource == resource && (of_all || acl.deny)) verdict.add(*this, acl, client, operation);
  }
  return verdict.allowed && !verdict.denied;
}

std::string_view Access::find_reader_of_only(std::string_view copy, std::string_view source) const {
  const auto is_about = [](const Acl& acl, std::string_view topic) {
    return acl.resource == Resource::kTopic && covers(acl.operation, Operation::kRead) &&
           (acl.prefixed ? topic.starts_with(acl.name) : acl.name == topic || acl.name == kAny);
  };
  // A reader of the copy who is denied the source may get the copy through any of its groups or names.
  const bool has_shared_readers = std::ranges::any_of(acls, [&](const Acl& acl) {
    return !acl.deny && is_about(acl, copy) && (acl.user == kAny || acl.user.starts_with(kGroupPrefix));
  });
  for (const Acl& acl : acls) {
    if (!is_about(acl, acl.deny ? source : copy)) continue;
    const std::string address = canonical_address(acl.host).value_or(acl.host);
    const Client named{.user = acl.user, .address = address};
    const auto reads = [&](std::string_view topic) { return allows(named, Operation::kRead, Resource::kTopic, topic); };
    const bool may_read_copy = reads(copy) || (acl.deny && (has_shared_readers || acl.user.starts_with(kGroupPrefix)) &&
                                               !denies(named, Operation::kRead, Resource::kTopic, copy));
    if (may_read_copy && !reads(source)) return acl.user;
  }
  return {};
}

std::set<std::string, std::less<>> Access::anonymous_hosts() const {
  std::set<std::string, std::less<>> hosts;
  for (const Acl& acl : acls) {
    if (acl.deny || (acl.user != kAny && acl.user != kAnonymous)) continue;
    hosts.insert(canonical_address(acl.host).value_or(acl.host));
  }
  return hosts;
}

bool Access::has_administrator(std::string_view except) const {
  return std::ranges::any_of(acls, [&](const Acl& acl) {
    return acl.resource == Resource::kCluster && !acl.deny && acl.user != except && acl.host == kAny &&
           covers(acl.operation, Operation::kAlter);
  });
}

bool is_open_to_all(const AccessPtr& access) { return !access || access->anonymous_hosts().contains(kAny); }

std::set<Acl> all_acls(std::string_view user) {
  std::set<Acl> acls;
  for (const Resource resource : {Resource::kTopic, Resource::kGroup, Resource::kCluster}) {
    const std::string_view name = resource == Resource::kCluster ? kClusterName : kAny;
    acls.insert({.resource = resource, .name = std::string(name), .user = std::string(user)});
  }
  return acls;
}

bool is_implicit(const AccessPtr& access, const Acl& acl) {
  return acl.user == kAnonymous && all_acls(kAnonymous).contains(acl) &&
         !(access && access->granted_to_anonymous.contains(acl));
}

}  // namespace walrus::metadata
