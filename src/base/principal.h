// Who a client is, as far as ACLs care. It is stored with a setting that makes the cluster act for the client later.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace walrus {

struct Principal {
  /// Longer names are cut. No ACL has a name of this length, so a name that was cut matches none.
  static constexpr std::size_t kMaxNameBytes = 1'025;
  static constexpr std::size_t kMaxGroups = 16;

  std::string user = {};
  std::string address = {};  ///< without the port
  std::string subject = {};  ///< of the certificate that names the user
  bool by_password = false;  ///< logged in by password, so the user is one of the cluster's, and can be deleted
  std::vector<std::string> groups = {};  ///< the groups of the client's token, as many as fit; as in Access::Client

  friend bool operator==(const Principal&, const Principal&) = default;
};

}  // namespace walrus
