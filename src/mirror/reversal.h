// Begins the reversal of the topics that a source has promoted from this cluster (docs/internals/adr/0061):
//
//   ask the source for its cuts → wait for open transactions → find where the sites have parted → store the mirror,
//   paused → begin each topic's reversal → resume the mirror → wait until reversal_steps.h has finished them
//
// Failure: after kRefused nothing has changed. After any other error, repeating the call continues the reversal. Loop
// thread only.
#pragma once

#include <string>

#include "admin/mirrors.h"
#include "io/flow.h"
#include "mirror/context.h"

namespace walrus::mirror {

io::Flow<Result<admin::BegunReversal>> reverse_topics(Context& context, admin::ReversalRequest request);

}  // namespace walrus::mirror
