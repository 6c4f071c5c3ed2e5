// What the other holders of a sealed segment can do for a damaged replica here, before it is given up.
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

struct FetchOptions {
  bool uncached = false;  ///< the holder reads from its disk
  io::Duration timeout = limits::kCallTimeout;
  std::size_t max_bytes = limits::kRepairChunkBytes;  ///< a larger batch comes alone
};

/// One FETCH of a sealed segment from a holder. `version` is that of the metadata that names the holder.
io::Flow<Result<storage::Batches>> fetch_from_holder(io::Transport& transport, NodeId holder, storage::SegmentKey key,
                                                     Offset from, std::uint64_t version, FetchOptions options);

using SegmentSource = std::function<io::Flow<Result<storage::Batches>>(Offset from)>;
/// Reads all of the segment. kCorrupt if the source has other content.
io::Flow<Status> check_source(io::Loop& loop, SealedSegment segment, SegmentSource source);

enum class OtherHolders : std::uint8_t {
  kNoneIsIntact,
  kUnknown,  ///< a holder does not respond
  kOneIsIntact,
};

struct HolderCheck {
  io::Loop& loop;
  io::Transport& transport;
  SealedSegment segment;
  std::vector<NodeId> holders;
  std::uint64_t version = 0;
  bool is_listed = false;  ///< this node is a listed holder, too, so its replica had the sealed content
};

/// As check_source(), from the holder's disk. `check` outlives the flow.
io::Flow<Status> check_holder(const HolderCheck& check, NodeId holder);

/// The boundary at which the holder's next intact batch may begin, after its damaged batch with `damaged`. The
/// segment's end if none follows. `check` outlives the flow.
io::Flow<Result<storage::OffsetPosition>> ask_past_damage(const HolderCheck& check, NodeId holder, Offset damaged);

/// Reads the segment from the disk of one holder after the other, until one has sent all of it.
io::Flow<OtherHolders> check_holders(HolderCheck check);

}  // namespace walrus::replication
