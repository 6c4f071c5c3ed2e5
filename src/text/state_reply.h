// Takes out of the reply to STATE what its client may not see. The partition's leader, which makes the reply, does not
// know the client. Loop thread of the connection only.
#pragma once

#include <string>
#include <string_view>

#include "access/authorizer.h"

namespace walrus::text {

/// Without `held_back_by`, unless the client may describe that transactional id.
std::string visible_state(std::string_view json, const access::Authorizer& authorizer, access::Caller& caller);

}  // namespace walrus::text
