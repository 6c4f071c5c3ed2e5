// Copies the offsets that the source's consumer groups have committed in a mirror's topics.
//
// Failure: what it cannot do is in the notices. Loop thread only.
#pragma once

#include <set>
#include <string>

#include "io/flow.h"
#include "mirror/notices.h"
#include "mirror/source.h"

namespace walrus::mirror {

/// REQUIRES: the last describe() of `source` has succeeded. With the ids of topics that are about to be promoted, it
/// copies only their offsets, all of them anew, and none may be in an open transaction.
io::Flow<Notices> sync_groups(Context& context, std::string mirror, Source& source,
                              std::set<PartitionId> promoted = {});

}  // namespace walrus::mirror
