// How a cluster proves that it is the only writer of its timeline, as far as the metadata goes
// (docs/internals/adr/0042). backup/service/claim.h has the part in the bucket. Pure, but for unique_random().
#pragma once

#include <cstdint>

#include "io/loop.h"
#include "metadata.pb.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// The most entries in BackupState.copies.
inline constexpr int kMaxUnconfirmedCopies = 256;

/// The latest claim has begun and is not confirmed. No other can begin.
inline bool claim_in_flight(const BackupState& state) { return state.claim().index() > state.confirmed(); }
/// The bucket has refused the claim in flight for a while, but can be listed: it may be full. Listings then stand in
/// for claims.
inline bool claim_is_stuck(const BackupState& state) {
  return claim_in_flight(state) && state.unrivalled() >= state.claim().index();
}

/// Without a claim, a copy of the cluster would not notice this one. So nothing may be deleted until an operator says
/// that there is no copy. That word holds until the next complete checkpoint: the first deletions may make room for
/// no more than a claim.
inline bool deletion_needs_consent(const View& view) {
  const BackupState& state = view.backup().state;
  return view.has(Feature::kOnlyWriterConsent) && claim_is_stuck(state) && state.only_writer() <= state.last_complete();
}

/// A random number other than 0. It differs even between two processes that were resumed from one image of their
/// memory.
std::uint64_t unique_random(io::Loop& loop);

/// The command that begins the claim after the latest one.
ChangeBackup next_claim(const BackupState& state, std::uint64_t token);

/// What the node, with its present disk, has reported; null if nothing.
const NodeDirectory* directory_of_node(const View& view, NodeId node);
/// A witness is a data directory that proves that its cluster is the original one, as long as it keeps its birth time.
inline bool is_witness(const NodeDirectory& directory) {
  return directory.known() && !directory.copied() && directory.born_ns() != 0;
}
/// The directory may belong to a copy of the cluster. Only a witness can settle that.
inline bool is_in_doubt(const NodeDirectory& directory) { return directory.copied() || !directory.known(); }
/// A node runs on a copy of its directory, and no witness is up. So the original cluster may exist elsewhere.
bool runs_on_copies(const View& view);
/// The cluster may run on copies, as far as the node can tell so far. `born_ns`: the birth time of its directory.
bool may_run_on_copies(const View& view, NodeId node, std::int64_t born_ns);

}  // namespace walrus::metadata
