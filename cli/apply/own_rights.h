// What the user who applies a file may do while its ACLs change, by the rules that the nodes use. Main thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/listed_acls.h"
#include "walrus/client/connection.h"

namespace walrus::metadata {
class Access;
}

namespace walrus::cli {

struct Applier {
  std::string user = {};
  std::string short_name = {};  ///< of a certificate
  std::string address = "*";
  std::vector<std::string> groups = {};

  /// The ACL is for this very user, and not for a group or for everybody.
  bool is_named_by(const ListedAcl& acl) const;
};
/// Asks the node. `password_user` is empty if the connection has no login with a password.
client::Result<Applier> read_applier(client::Connection& connection, const std::string& password_user);

struct Right {
  std::string operation;
  std::string topic = {};  ///< empty: it is a right on the cluster
};

class OwnRights {
 public:
  OwnRights(Applier applier, const ListedAcls& acls);

  /// An ACL with an unknown operation is ignored.
  void set(const ListedAcl& acl, bool exists);
  bool has(const Right& right) const;

 private:
  Applier applier_;
  std::shared_ptr<metadata::Access> access_;
};

}  // namespace walrus::cli
