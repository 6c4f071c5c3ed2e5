// What one shard of the cluster does for a whole mirror, in rounds: it copies the source's topics, configs, ACLs and
// offsets of groups, and publishes the notices.
//
// Failure: an error becomes a notice, and the notices that could not be renewed stay. Loop thread only.
#pragma once

#include <string>

#include "io/flow.h"
#include "mirror/context.h"

namespace walrus::mirror {

/// Runs until it is cancelled.
io::Flow<> coordinate(Context& context, std::string mirror, metadata::MirrorConfig config);

}  // namespace walrus::mirror
