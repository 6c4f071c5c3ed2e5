// Rejects settings that would leave a node unprotected by mistake: those that have no effect without another one, and
// an administrator whose variable is empty.
//
// Failure: kInvalidArgument names the setting, and what it lacks. Reads the files of --oidc-*.
#pragma once

#include "base/result.h"
#include "server/config.h"

namespace walrus::server {

Status check_security(const Config& config, const Environment& environment);

}  // namespace walrus::server
