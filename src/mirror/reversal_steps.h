// Takes the reversals of a mirror from their beginning to their end (docs/internals/adr/0061):
//
//   ask the leaders for the ends → seal the extra records → create the topic for them → wait until that is complete
//   → truncate
//
// It needs no source, and all its state is in the metadata, so any node can go on. Failure: a step is tried again, and
// its error becomes the topic's problem. Loop thread only.
#pragma once

#include <string>

#include "io/flow.h"
#include "mirror/context.h"

namespace walrus::mirror {

/// Runs until the mirror has no unfinished reversal.
io::Flow<> finish_reversals(Context& context, std::string mirror);

}  // namespace walrus::mirror
