// The audit log: who has changed topics, rights, users and nodes. A line for each change, with its outcome; in the
// node's log, or in a file of its own (log::configure_audit()). Any thread.
#pragma once

#include <string_view>

#include "access/caller.h"

namespace walrus::access {

/// `change` names no secret: "DELETE logs". `outcome`: "OK", or the error.
void audit(const Caller& caller, std::string_view change, std::string_view outcome);

}  // namespace walrus::access
