// Promotes mirrored topics, and keeps the records of promotions and reversals (docs/internals/adr/0060).
#pragma once

#include "metadata/state/draft.h"
#include "raft/state_machine.h"

namespace walrus::metadata {

void promote_topics(Draft& draft, Version index, MirrorInfo& mirror, const ChangeMirror::Promote& command);
/// Stores the record. The oldest records are dropped if all together exceed limits::kMaxPromotionBytes.
void keep_promotion(Draft& draft, PromotionRecord record);

/// `draft` outlives the steps.
raft::SnapshotSteps write_promotions(const Draft& draft);
Status restore_promotions(Draft& draft, const Snapshot& from);

}  // namespace walrus::metadata
