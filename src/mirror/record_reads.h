// Reads records of a copy and of its source, for a comparison. Loop thread only.
#pragma once

#include <vector>

#include "io/flow.h"
#include "mirror/context.h"
#include "mirror/record_digests.h"
#include "mirror/source.h"

namespace walrus::mirror {

/// Of what a source has sent from `first` on. It may stop anywhere, and does soon after `enough`. Batches that no copy
/// could store count as gaps.
io::Flow<Result<Digests>> digests_at_source(io::Loop& loop, const kafka::FetchResponse::Partition& fetched,
                                            Offset first, Offset enough);

using CopyRead = broker::PartitionReader::PartitionRead;
/// Reads partitions of this cluster, whichever nodes lead them. Some may get no batch, although they have one.
io::Flow<std::vector<Result<broker::PartitionReader::Part>>> read_copies(Context& context, std::vector<CopyRead> reads);

}  // namespace walrus::mirror
