// The identity of a connection's client (Kafka's principal). Loop thread of the connection only.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "access/token.h"
#include "base/principal.h"
#include "metadata/state/access/access.h"

namespace walrus::access {

struct Caller {
  std::string address;  ///< without the port
  std::string user = std::string(metadata::kAnonymous);
  std::string subject = {};  ///< of the certificate with which the client has logged in, which is then also its user
  /// SCRAM stored key of the password used to log in. If that changes, the connection loses all permissions.
  std::string stored_key = {};
  TokenUserPtr token = {};  ///< the token of the login, if any. When it expires, the connection loses all permissions
  bool encrypted = false;
  bool needs_login = false;                      ///< the client's listener requires a login, regardless of ACLs
  std::vector<std::string> groups_to_keep = {};  ///< see Principal::groups; as of the login
  std::string short_name = {};  ///< another name of `subject` in ACLs and quotas, which other subjects may share

  bool logged_in() const { return user != metadata::kAnonymous; }
  bool by_password() const { return !stored_key.empty(); }
  const std::string& name_in_acls() const { return subject.empty() || short_name.empty() ? user : short_name; }
  metadata::Access::Client client() const {
    metadata::Access::Client client{.user = name_in_acls(), .address = address, .subject = subject};
    if (token) client.groups = token->groups;
    return client;
  }
  Principal principal() const {
    return {.user = name_in_acls().substr(0, Principal::kMaxNameBytes),
            .address = address,
            .subject = subject.substr(0, Principal::kMaxNameBytes),
            .by_password = by_password(),
            .groups = groups_to_keep};
  }

  /// The name under which the client's producer is registered. Registering a name fences its previous producer, so
  /// each user has names of its own. REQUIRES: `name` has no space.
  std::string producer_name(std::string_view name) const;

  /// Caches the last check that succeeded: most requests repeat it.
  struct Known {
    metadata::AccessPtr access;
    metadata::Operation operation = metadata::Operation::kAll;
    metadata::Resource resource = metadata::Resource::kTopic;
    std::string name;
  } known = {};
};

}  // namespace walrus::access
