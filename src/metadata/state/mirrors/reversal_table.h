// The steps by which a topic becomes a copy of the one that was promoted from it (docs/internals/adr/0061):
//
//   begin: it takes no more writes → set aside: a new topic gets its extra records → finish: they are truncated here
#pragma once

#include <string>

#include "metadata/state/draft.h"

namespace walrus::metadata {

/// kConflict: the state is not the one for which the step was planned. REQUIRES: the mirror exists.
Status reverse_topic(Draft& draft, Version index, const std::string& mirror, const ChangeMirror::Reverse& command);

/// Drops the topic's unfinished reversal, if it has one. The records that were set aside so far remain in their topic.
void end_reversal(Draft& draft, Version index, MirrorInfo& mirror, PartitionId topic);

}  // namespace walrus::metadata
