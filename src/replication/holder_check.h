// What the other holders of a sealed segment can do for a damaged replica here, before it is given up. Replicas that
// are damaged in different places still have every record between them: each takes the batches that it lacks.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/limits.h"
#include "io/transport.h"
#include "replication/segment_verifier.h"

namespace walrus::replication {

/// One FETCH of a sealed segment from a holder. `version` is that of the metadata that names the holder. With
/// `uncached` the holder reads from its disk.
io::Flow<Result<storage::Batches>> fetch_from_holder(io::Transport& transport, NodeId holder, storage::SegmentKey key,
                                                     Offset from, std::uint64_t version, bool uncached = false,
                                                     io::Duration timeout = limits::kCallTimeout);

using SegmentSource = std::function<io::Flow<Result<storage::Batches>>(Offset from)>;
/// Reads all of the segment. kCorrupt if the source has other content.
io::Flow<Status> check_source(io::Loop& loop, SealedSegment segment, SegmentSource source);

/// From the worst to the best.
enum class OtherHolders : std::uint8_t {
  kDamagedThereToo,   ///< no holder is intact, and none has the batch that is damaged here
  kDamagedElsewhere,  ///< no holder is intact, but one has that batch
  kUnknown,           ///< a holder does not respond
  kOneIsIntact,
};

struct HolderCheck {
  io::Loop& loop;
  io::Transport& transport;
  SealedSegment segment;
  std::vector<NodeId> holders;
  std::uint64_t version = 0;
  Offset damaged_here;
};

/// Reads the segment from the disk of one holder after the other, until one has sent all of it.
io::Flow<OtherHolders> check_holders(HolderCheck check);

/// Overwrites each damaged batch of the replica in `store` with that of a holder. Stops at a batch that no holder has.
/// Returns the offset up to which the replica is then intact; that is the segment's end only if the whole replica is
/// intact.
io::Flow<Offset> mend_from_holders(HolderCheck check, storage::ShardStore& store);

}  // namespace walrus::replication
