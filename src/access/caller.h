// Whose connection it is. Loop thread of the connection only.
#pragma once

#include <string>

#include "metadata/state/access.h"

namespace walrus::access {

struct Caller {
  std::string address;  ///< without the port
  std::string user = std::string(metadata::kAnonymous);
  bool by_password = false;  ///< then the user must still be there
  bool encrypted = false;
  /// Of a login before the node had heard from its cluster: the password may have changed while the node was down.
  std::string unconfirmed_key = {};

  bool logged_in() const { return user != metadata::kAnonymous; }

  /// The last right that was looked up and was there: most requests need it again.
  struct Known {
    metadata::AccessPtr access;
    metadata::Operation operation = metadata::Operation::kAll;
    metadata::Resource resource = metadata::Resource::kTopic;
    std::string name;
  } known = {};
};

}  // namespace walrus::access
