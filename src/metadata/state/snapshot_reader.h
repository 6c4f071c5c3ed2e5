// Fills an empty draft from a serialized metadata.Snapshot. The large tables are parsed a part at a time, so the whole
// message is never in memory beside the state. One thread.
#pragma once

#include <string_view>

#include "base/result.h"
#include "metadata/state/draft.h"

namespace walrus::metadata {

/// kCorrupt, or kUnsupported when a newer program is needed. It does not check the state's invariants.
Status read_snapshot(std::string_view bytes, Draft& to);

}  // namespace walrus::metadata
