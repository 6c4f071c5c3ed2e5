#include "leader/resume_segment.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "leader/replica_identity.h"
#include "leader/resume_decision.h"
#include "leader/seal_requests.h"
#include "metadata/state/partitions/known_end.h"

namespace walrus::leader {

namespace {

/// `opened` is this node's replica of the partition's last segment. The caller sets `from_before`.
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

}  // namespace

Result<ResumedSegment> resume_segment(const LeaderContext& context, const metadata::PartitionInfo& partition,
                                      bool from_before) {
  const metadata::SegmentInfo& last = partition.last();
  if (!may_act_as_replica(*context.metadata.view(), &last, context.options)) {
    return fail(ErrorCode::kNotLeader, "the disk of the segment's leader was replaced");
  }
  const auto opened = context.store.open_segment({partition.id, last.id}, last.base);
  if (opened) (*opened)->expect_readers();
  ResumeFacts facts = resume_facts(context, partition, opened);
  facts.from_before = from_before;
  const auto seal = [&](SealRequests::Recoverer recoverer, std::string_view why) {
    return context.seals.ask(partition.id, last.epoch, recoverer, why);
  };
  const Resume decision = decide_resume(facts);
  switch (decision) {
    case Resume::kFail:
      return fail(opened.error());
    case Resume::kSealElsewhere: {
      const std::string why = (opened ? (*opened)->status().error() : opened.error()).message();
      const bool waits = !context.backoff->allows_end(partition.id, last.epoch, false);
      const bool requested = waits || seal(SealRequests::Recoverer::kAnother, why);
      return fail(ErrorCode::kUnavailable,
                  (requested ? "another replica is to go on: " : "no other replica is up: ") + why);
    }
    case Resume::kSealHere:
      seal(SealRequests::Recoverer::kSelf,
           facts.promised || facts.replicated ? "its leader was restarted" : "unsynced records may be lost");
      return fail(ErrorCode::kNotLeader, "the segment is sealed first");
    case Resume::kReadOnly:
    case Resume::kLead:
      break;
  }
  return ResumedSegment{.segment = *opened, .read_only = decision == Resume::kReadOnly};
}

io::Duration age_of(const storage::Segment& segment, const io::Loop& loop) {
  const bool known = segment.times() && segment.times()->first_ms > 0;  // 0 and -1: its writer did not know the time
  const std::int64_t age_ms = known ? loop.wall_ms() - segment.times()->first_ms : 0;
  constexpr std::int64_t kMaxAgeMs = std::chrono::milliseconds(std::chrono::years(1)).count();
  return std::chrono::milliseconds(std::clamp<std::int64_t>(age_ms, 0, kMaxAgeMs));
}

}  // namespace walrus::leader
