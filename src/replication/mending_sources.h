// Chooses the holders from which a damaged replica of a sealed segment may take batches. A segment's file does not name
// its partition, so the wrong file, put back by an operator, has batches that are intact but belong elsewhere.
//
// A file whose batches are all intact is known to be wrong by its hash. A damaged file has no hash, so samples of the
// replicas are compared. If they differ, nobody knows which one is right, and they take nothing from each other. If
// they have no batch in common, only the hash of all their batches together can tell.
//
// Loop thread only.
#pragma once

#include <vector>

#include "replication/holder_check.h"

namespace walrus::replication {

struct MendingSources {
  std::vector<NodeId> matching;  ///< holders with the same content as the replica here
  std::vector<NodeId> unproven;  ///< holders that have no batch in common with it, nor with those
  /// If the replica here has no batch at all: some of the unproven holders, which have the same content as each other.
  std::vector<NodeId> adoptable;
  bool have_all_responded = true;  ///< else a holder that was left out may have further batches
  bool replicas_differ = false;    ///< at least one file is wrong, and no hash says which
};

/// `own` reads one batch of the replica here. It is empty if that replica does not count. `check` outlives the flow.
io::Flow<MendingSources> choose_mending_sources(const HolderCheck& check, SegmentSource own);

}  // namespace walrus::replication
