// Proves that no other cluster continues this timeline (docs/internals/adr/0042). A claim is a number and a random
// token. It is committed in Raft, written to the bucket, and confirmed if a listing then shows no rival. So of two
// clusters that began from the same disks at most one confirms a claim of its own.
//
// Failure: kFenced when the timeline has another writer; the cluster has to leave it. kConflict when the cluster has
// already left the timeline. Any number of these flows may run at once, on any nodes. Loop thread only.
#pragma once

#include <vector>

#include "backup/format/layout.h"
#include "backup/service/context.h"

namespace walrus::backup {

/// Ends once a claim that began after `version` is confirmed: whoever continues the timeline knows that version.
/// Does nothing without Feature::kBucketClaims.
io::Flow<Status> claim_timeline(const Context& context, Timeline timeline, metadata::Version version);

/// kFenced if the bucket has a rival's claim. It writes nothing, so a rival does not learn of this cluster.
io::Flow<Status> expect_own_claims(const Context& context, Timeline timeline);

/// Versions before Feature::kBucketClaims write no claims, so only their checkpoints reveal them as rivals. kFenced if
/// one of `listed` cannot have been begun by this cluster.
io::Flow<Status> expect_own_checkpoints(const Context& context, Timeline timeline, std::vector<CheckpointName> listed);
/// Lists all checkpoints of the timeline, and checks them as above.
io::Flow<Status> expect_own_checkpoints(const Context& context, Timeline timeline);

}  // namespace walrus::backup
