// ACLs as a node lists them, and as people type them. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace walrus::cli {

struct ListedAcl {
  std::string user;
  bool deny = false;
  std::string operation;
  std::string resource;
  bool prefixed = false;
  std::string name;  ///< empty for the cluster
  std::string host;

  /// "ACL: allow shop to write topic orders"
  std::string text() const;
  /// It is one of the three with which a cluster that began without users allows everything without a login.
  bool opens_cluster() const;
  friend auto operator<=>(const ListedAcl&, const ListedAcl&) = default;
};
using ListedAcls = std::vector<ListedAcl>;

inline constexpr std::string_view kOperations[] = {
    "read",     "write",          "create",           "delete",        "alter",
    "describe", "cluster_action", "describe_configs", "alter_configs", "idempotent_write",
    "all"};

/// Parses the reply to RIGHTS.
std::optional<ListedAcls> parse_listed_acls(const std::string& reply);
/// Of a list with commas; "DescribeConfigs" becomes "describe_configs". An unknown word stays as it is.
std::vector<std::string> typed_operations(std::string_view list);
/// Without Kafka's "User:", in any case of its letters.
std::string typed_user(std::string_view user);
/// What to type for a user whose own name may begin with "User:".
std::string exact_user(const std::string& user);

}  // namespace walrus::cli
