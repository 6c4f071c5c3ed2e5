#include "leader/resume_facts.h"

#include <algorithm>

#include "metadata/state/partitions/known_end.h"

namespace walrus::leader {

ResumeFacts resume_facts(const LeaderContext& context, const metadata::PartitionInfo& partition,
                         const Result<storage::Segment*>& opened) {
  const metadata::SegmentInfo& last = partition.last();
  const Status usable = opened ? (*opened)->status() : fail(opened.error());
  ResumeFacts facts;
  facts.replicated = last.replicas.size() > 1;
  facts.opened = opened.has_value();
  facts.failed = !usable && (usable.error().code == ErrorCode::kIo || usable.error().code == ErrorCode::kCorrupt ||
                             usable.error().code == ErrorCode::kPoisoned);
  if (!opened) return facts;
  facts.damaged = (*opened)->damaged();
  facts.read_past_end =
      !facts.replicated && std::ranges::any_of(*context.metadata.view()->groups(partition), [&](const auto& group) {
        return metadata::knows_past(group.second, (*opened)->end());
      });
  const SyncPolicy fsync = partition.topic->options.fsync.value_or(context.options.fsync);
  facts.always_synced = fsync.always() && context.options.fsync.always() && !context.options.may_have_lost;
  facts.may_have_lost = context.options.may_have_lost;
  const bool has_lost_promise = !usable && usable.error().code == ErrorCode::kCorrupt && !facts.damaged;
  facts.promised = (*opened)->promised() >= last.epoch || has_lost_promise;
  facts.differs = last.transferred() && (*opened)->end() != last.transferred_end;
  return facts;
}

}  // namespace walrus::leader
