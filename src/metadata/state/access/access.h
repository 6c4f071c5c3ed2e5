// Who may use the cluster: its users, and their ACLs. Immutable once it is part of a view.
//
// While a cluster has none of this (View::access() is null) everybody may do everything. Its first user creates it.
// Unauthenticated clients then keep their access, through ACLs for kAnonymous that can be removed, unless the cluster
// has no topic yet and the first user is an administrator: then they get none.
//
// ACLs are those of Kafka, with its numbers: an ACL allows or denies one operation on the resources with one name or
// prefix. Only what an ACL allows is allowed, and a denial wins. One addition: whoever may do everything on the cluster
// may use every transactional id. So the three ACLs of all_acls() allow everything.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "security/scram_credential.h"

namespace walrus::metadata {

enum class Operation : std::uint8_t {
  kAll = 2,
  kRead = 3,
  kWrite = 4,
  kCreate = 5,
  kDelete = 6,
  kAlter = 7,
  kDescribe = 8,  ///< implied by kRead, kWrite, kDelete and kAlter
  kClusterAction = 9,
  kDescribeConfigs = 10,  ///< implied by kAlterConfigs
  kAlterConfigs = 11,
  kIdempotentWrite = 12,
};

enum class Resource : std::uint8_t { kTopic = 2, kGroup = 3, kCluster = 4, kTransactionalId = 5 };
/// The name of the only resource of the kind kCluster.
inline constexpr std::string_view kClusterName = "kafka-cluster";

/// The wildcard for the name of a user, a host or a resource.
inline constexpr std::string_view kAny = "*";
/// The user of an unauthenticated client.
inline constexpr std::string_view kAnonymous = "ANONYMOUS";
/// An ACL for the user "Group:sales" applies to every token with the group "sales".
inline constexpr std::string_view kGroupPrefix = "Group:";

struct Acl {
  Resource resource = Resource::kTopic;
  bool prefixed = false;  ///< applies to all resources whose names begin with `name`
  std::string name;
  std::string user;
  std::string host = std::string(kAny);  ///< address that the client must have
  Operation operation = Operation::kAll;
  bool deny = false;

  friend auto operator<=>(const Acl&, const Acl&) = default;
};

struct UserInfo {
  std::map<security::ScramHash, security::ScramCredential> credentials;
  std::uint64_t bytes_per_second = 0;  ///< for all the user's connections to one node together; 0: no limit
};

class Access {
 public:
  std::map<std::string, UserInfo, std::less<>> users;
  std::set<Acl> acls;
  std::set<Acl> granted_to_anonymous;  ///< the ACLs of all_acls(kAnonymous) that somebody has added on purpose
  std::string secret;                  ///< random; seeds the decoy credentials of users that do not exist

  struct Client {
    std::string_view user;
    std::string_view address;                  ///< as canonical_address() spells it
    std::string_view subject = {};             ///< the subject of its certificate: a second name of the user
    std::span<const std::string> groups = {};  ///< from its token, each with kGroupPrefix, or kUnknownGroups; sorted
  };
  bool allows(const Client& client, Operation operation, Resource resource, std::string_view name) const;
  /// An ACL denies the operation, whatever other ACLs allow.
  bool denies(const Client& client, Operation operation, Resource resource, std::string_view name) const;
  /// Whether there may be a resource of the kind on which the client may perform the operation.
  bool allows_any(const Client& client, Operation operation, Resource resource) const;
  /// Whether the client may perform the operation on every resource of the kind, whatever its name.
  bool allows_all(const Client& client, Operation operation, Resource resource) const;
  /// A user or group that may read the topic `copy`, but perhaps not the topic `source`; empty if there is none.
  std::string_view find_reader_of_only(std::string_view copy, std::string_view source) const;
  /// The addresses from which an unauthenticated client may do at least something; kAny for all.
  std::set<std::string, std::less<>> anonymous_hosts() const;
  /// Somebody may administer the cluster, other than `except`.
  bool has_administrator(std::string_view except = {}) const;
};
using AccessPtr = std::shared_ptr<const Access>;

/// `access` may be null.
inline bool has_users(const AccessPtr& access) { return access && !access->users.empty(); }

/// An unauthenticated client may do something, from any address. `access` may be null.
bool is_open_to_all(const AccessPtr& access);

/// The ACLs that allow the user everything.
std::set<Acl> all_acls(std::string_view user);

/// The ACL only keeps the cluster open to unauthenticated clients, and nobody has added it. `access` may be null.
bool is_implicit(const AccessPtr& access, const Acl& acl);

}  // namespace walrus::metadata
