#include "leader/conditional_appends.h"

#include <fmt/core.h>

#include <optional>
#include <utility>

#include "leader/partition_leader.h"

namespace walrus::leader {

Result<bool> ConditionalAppends::refuse_or_deduplicate(const AppendConditions& conditions,
                                                       replication::SegmentLeader::AppendDone& done) {
  std::optional<Error> refused;
  if (conditions.producer) {
    const auto found = producers_.check(*conditions.producer, conditions.records, conditions.transaction);
    if (!found && !is_verdict(found.error().code)) return fail(found.error());
    // A batch that was written stays acknowledged, even if its producer or token was fenced since.
    if (found && *found) {
      const auto stored_ms = producers_.table()->append_time_of(conditions.producer->id, **found);
      if (stored_ms && conditions.append_time_ms != nullptr) *conditions.append_time_ms = *stored_ms;
      leader_.when_committed(**found + conditions.records,
                             [first = **found, done = std::move(done)](Status status) mutable {
                               if (!status) return done(fail(status.error()));
                               done(first);
                             });
      return true;
    }
    const Status accepted =
        found ? transactions_.check(*conditions.producer, conditions.transaction) : fail(found.error());
    if (!accepted && !is_verdict(accepted.error().code)) return fail(accepted.error());
    if (!accepted) refused = accepted.error();
  }
  if (conditions.token && !(refused && refused->code == ErrorCode::kDuplicate)) {
    const metadata::PartitionPtr partition = metadata_.view()->find_partition(owner_.partition());
    if (partition && *conditions.token < partition->token) {
      return fail(ErrorCode::kTokenFenced, fmt::format("at least {}", partition->token));
    }
  }
  if (refused) {
    refuse(*std::move(refused), std::move(done));
    return true;
  }
  if (!conditions.expected_end || *conditions.expected_end == leader_.end()) return false;
  // The error names the end, so everything before it has to be committed first.
  leader_.when_committed(leader_.end(), [this, weak = owner_.weak_from_this(), end = leader_.end(),
                                         done = std::move(done)](const Status& committed) mutable {
    const auto self = weak.lock();
    if (!self || !committed) return done(fail(ErrorCode::kNotLeader));  // nothing was written; the next leader decides
    refuse({ErrorCode::kUnexpectedEnd, fmt::format("the topic ends at {}", end)}, std::move(done));
  });
  return true;
}

/// A quorum confirms first that this node leads: a leader that was replaced without knowing it would refuse batches
/// based on stale state.
void ConditionalAppends::refuse(Error verdict, replication::SegmentLeader::AppendDone done) {
  leader_.confirm([verdict = std::move(verdict), done = std::move(done)](const Status& confirmed) mutable {
    if (!confirmed) return done(fail(confirmed.error()));
    done(fail(std::move(verdict)));
  });
}

}  // namespace walrus::leader
