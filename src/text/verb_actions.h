// What each verb does in the terms of access/, the audit log and the metrics. docs/operating/security.md has the ACLs
// of each verb.
#pragma once

#include <string>

#include "access/authorizer.h"
#include "base/counters.h"
#include "protocol/text.h"

namespace walrus::text {

access::Action action_of(protocol::Verb verb);
RequestClass kind_of(protocol::Verb verb);

/// Checks all the ACLs that the request needs.
Status authorize(const access::Authorizer& authorizer, access::Caller& caller, const protocol::Request& request);

/// What the request changes, for the audit log and without passwords: "DELETE logs". Empty if it is not audited.
std::string change_of(const protocol::Request& request);

/// SEEK and FORGET are audited, although a shard executes them, not admin/.
constexpr bool moves_group(protocol::Verb verb) {
  return verb == protocol::Verb::kSeek || verb == protocol::Verb::kForget;
}

}  // namespace walrus::text
