// Gathers the facts for decide_resume() from this node's replica and the metadata. Loop thread only.
#pragma once

#include "leader/leader_context.h"
#include "leader/resume_decision.h"

namespace walrus::leader {

/// `opened` is this node's replica of the partition's last segment. The caller sets `from_before`.
ResumeFacts resume_facts(const LeaderContext& context, const metadata::PartitionInfo& partition,
                         const Result<storage::Segment*>& opened);

}  // namespace walrus::leader
