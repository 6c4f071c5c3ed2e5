// The identity of a connection's client (Kafka's principal). Loop thread of the connection only.
#pragma once

#include <string>
#include <vector>

#include "access/token.h"
#include "base/principal.h"
#include "metadata/state/access/access.h"
#include "security/owner.h"

namespace walrus::access {

struct Caller {
  std::string address;  ///< without the port
  std::string user = std::string(metadata::kAnonymous);
  std::string subject = {};  ///< of the certificate that names the user
  /// SCRAM stored key of the password used to log in. If that changes, the connection loses all permissions.
  std::string stored_key = {};
  TokenUserPtr token = {};  ///< the token of the login, if any. When it expires, the connection loses all permissions
  bool encrypted = false;
  bool needs_login = false;                      ///< the client's listener requires a login, regardless of ACLs
  std::vector<std::string> groups_to_keep = {};  ///< see Principal::groups; as of the login

  bool logged_in() const { return user != metadata::kAnonymous; }
  bool by_password() const { return !stored_key.empty(); }
  metadata::Access::Client client() const {
    metadata::Access::Client client{.user = user, .address = address, .subject = subject};
    if (token) client.groups = token->groups;
    return client;
  }
  Principal principal() const {
    return {.user = user.substr(0, Principal::kMaxNameBytes),
            .address = address,
            .subject = subject.substr(0, Principal::kMaxNameBytes),
            .by_password = by_password(),
            .groups = groups_to_keep};
  }

  /// The owner of the client's certificate is its user; without one nothing changes.
  void take_name_of(const security::Owner& owner) {
    subject = owner.subject;
    // A common name that reads like a subject must not get the permissions of that subject's owner.
    const std::string& name = owner.name.empty() || owner.name.contains('=') ? owner.subject : owner.name;
    if (!name.empty()) user = name;
  }

  /// Caches the last check that succeeded: most requests repeat it.
  struct Known {
    metadata::AccessPtr access;
    metadata::Operation operation = metadata::Operation::kAll;
    metadata::Resource resource = metadata::Resource::kTopic;
    std::string name;
  } known = {};
};

}  // namespace walrus::access
