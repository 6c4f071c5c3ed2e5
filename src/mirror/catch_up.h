// The steps before a promotion: the topics have all that the source has, nobody writes there, and the offsets of groups
// are copied once more.
//
// Failure: kRefused says what is in the way. Loop thread only.
#pragma once

#include "admin/mirrors.h"
#include "io/flow.h"
#include "mirror/context.h"

namespace walrus::mirror {

/// It tries until it is cancelled, or only an operator can help. `obstacle` has the cause of the last failure.
io::Flow<Result<admin::MirrorSources::CaughtUp>> catch_up(Context& context, admin::MirrorSources::CatchUp request,
                                                          std::string& obstacle);

}  // namespace walrus::mirror
