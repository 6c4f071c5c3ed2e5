// Compares mirrored topics with their source, until nothing differs or the time is up:
//
//   copy topics and configs → wait for the source's ends → compare starts, ends and last records → copy the offsets
//   of groups → perhaps compare all records
//
// A copy is complete if it has all that the source had when the call began. For a promotion it must have all that the
// source has, and the source must get no more. Loop thread only.
#pragma once

#include <string>

#include "admin/mirrors.h"
#include "io/flow.h"
#include "mirror/context.h"

namespace walrus::mirror {

/// For a promotion it retries until it is cancelled, and gives kRefused if only an operator can help. `obstacle` is set
/// to the first difference of the last attempt.
io::Flow<Result<admin::Verified>> verify_copies(Context& context, admin::Verification request, std::string& obstacle);

}  // namespace walrus::mirror
