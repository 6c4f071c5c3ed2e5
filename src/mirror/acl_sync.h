// Copies each DENY ACL of a mirror's source, and each ALLOW for the users that the mirror selects. Removes the copied
// ACLs that the source no longer has, and at a reversed site also such ALLOWs of its own. ACLs on the cluster resource
// are left out, so no source can make a user an administrator here.
//
// Failure: what it cannot do is in the notices, and the ACLs stay as they are. Loop thread only.
#pragma once

#include <string>

#include "io/flow.h"
#include "mirror/notices.h"
#include "mirror/source.h"

namespace walrus::mirror {

/// Does nothing once all the mirror's topics are promoted. REQUIRES: the last describe() of `source` has succeeded.
io::Flow<Notices> sync_acls(Context& context, std::string name, Source& source);

}  // namespace walrus::mirror
