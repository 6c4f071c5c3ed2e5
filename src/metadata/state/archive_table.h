// The commands about the bucket: what is uploaded and evicted, and which checkpoints are kept.
#pragma once

#include <string>

#include "metadata/state/archive.h"
#include "metadata/state/draft.h"

namespace walrus::metadata {

/// All but ChangeArchive.restore (restored_topic.h).
Status change_archive(Draft& draft, Version index, const ChangeArchive& command);

/// The first broken invariant; empty when all hold.
std::string broken_archive(const Draft& draft, const PartitionInfo& partition);

}  // namespace walrus::metadata
