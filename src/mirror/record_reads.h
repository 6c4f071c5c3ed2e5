// Reads records of a copy and of its source, and the ends of copies. Loop thread only.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "io/flow.h"
#include "mirror/context.h"
#include "mirror/record_digests.h"
#include "mirror/source.h"

namespace walrus::mirror {

/// Digests of the records that a source has sent, from `first` on. They may end anywhere, at the latest soon after
/// `enough`. Batches that no copy could store count as gaps.
io::Flow<Result<Digests>> digests_at_source(io::Loop& loop, const kafka::FetchResponse::Partition& fetched,
                                            Offset first, Offset enough);

/// The most partitions that callers pass to await_ends() at a time.
inline constexpr std::size_t kEndsAtOnce = 1'024;

using CopyRead = broker::PartitionReader::PartitionRead;
/// Reads partitions of this cluster, whichever nodes lead them. Some may get no batch, although they have one.
/// In a committed read, aborted batches come without their records.
io::Flow<std::vector<Result<broker::PartitionReader::Part>>> read_copies(
    Context& context, std::vector<CopyRead> reads, Isolation isolation = Isolation::kReadCommitted);

/// The end of each partition, once all is committed that its leader has accepted before it had a view of `version`.
/// Nothing where the leader has not told it.
io::Flow<std::vector<std::optional<Offset>>> await_ends(Context& context,
                                                        std::span<const metadata::PartitionPtr> partitions,
                                                        metadata::Version version);

}  // namespace walrus::mirror
