// Mends a damaged replica of a sealed segment when no holder has the whole segment intact. Replicas that are damaged in
// different places still have every record between them, so each takes the batches that it lacks from the others.
//
// A batch has the same position in all replicas' files. Past a batch that no replica has, the one with the next intact
// batch tells its position.
//
// Loop thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "replication/holder_check.h"

namespace walrus::replication {

struct MissingOffsets {
  Offset begin;
  Offset end;
  friend bool operator==(const MissingOffsets&, const MissingOffsets&) = default;
};

/// The last four fields count only the offsets from `wanted_from` on.
struct Mending {
  bool is_whole = false;                   ///< the replica here is intact now
  bool has_written = false;                ///< some batches were replaced
  bool is_conclusive = false;              ///< every holder has responded, and the disk here could be read
  bool replicas_differ = false;            ///< as in MendingSources; `missing` may then name records that a replica has
  bool has_other_content = false;          ///< the batches here are intact, but not those that were sealed
  bool lacks_batches = false;              ///< the replica here still does
  std::optional<MissingOffsets> missing;   ///< the first offsets that neither this replica nor a holder has
  std::vector<MissingOffsets> later = {};  ///< the first few gaps after that one
  std::uint64_t missing_count = 0;         ///< of all such offsets
  friend bool operator==(const Mending&, const Mending&) = default;
};

/// Overwrites each damaged batch of the replica in `store` with that of a holder, and notes the batches that none has.
/// A replica that is too short is only read, unless this node is a listed holder. One with other content stays as it
/// is, and counts as having no batch.
io::Flow<Mending> mend_from_holders(HolderCheck check, storage::ShardStore& store, Offset wanted_from = {});

/// Whether the replica in `store` should take the place of a holder: after `mended`, it lacks fewer records than all
/// the holders together.
io::Flow<bool> has_more_than_holders(HolderCheck check, storage::ShardStore& store, Mending mended);

}  // namespace walrus::replication
