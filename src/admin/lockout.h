// DENYs that keep administrators out. The state machine refuses a change that removes the last ALLOW to administer the
// cluster, but it ignores DENYs, and has to apply a command as older nodes do. So they are checked before. Pure.
#pragma once

#include <string_view>

#include "base/result.h"
#include "metadata/metadata_client.h"

namespace walrus::admin {

/// kRefused if after this ChangeRights or DeleteUser a DENY would apply to every administrator.
Status check_no_lockout(const metadata::View& view, const metadata::Command& command);

/// The command that removes the DENYs that keep this user from administering the cluster, whatever their host. Empty if
/// there are none.
metadata::Command end_lockout(const metadata::View& view, std::string_view user);

}  // namespace walrus::admin
