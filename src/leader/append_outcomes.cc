#include "leader/append_outcomes.h"

#include <utility>

namespace walrus::leader {
namespace {

constexpr auto kOutcomeCheckInterval = std::chrono::milliseconds(50);

}  // namespace

void AppendOutcomes::await(const Append& append, GetHighWatermark high_watermark, Error unknown,
                           replication::SegmentLeader::AppendDone done) {
  if (stopped_) return done(fail(std::move(unknown)));
  waiting_.push_back({append, std::move(high_watermark), std::move(unknown), std::move(done)});
  check_later();
}

void AppendOutcomes::check_later() {
  if (!waiting_.empty() && !next_check_.armed()) next_check_ = loop_.after(kOutcomeCheckInterval, [this] { check(); });
}

void AppendOutcomes::check() {
  if (waiting_.empty()) return;
  const metadata::ViewPtr view = metadata_.view();
  for (Waiting& waiting : std::exchange(waiting_, {})) {
    if (auto outcome = outcome_of(waiting, *view)) {
      waiting.done(*std::move(outcome));
    } else {
      waiting_.push_back(std::move(waiting));
    }
  }
  check_later();
}

std::optional<Result<Offset>> AppendOutcomes::outcome_of(Waiting& waiting, const metadata::View& view) const {
  const Append& append = waiting.append;
  const metadata::PartitionPtr partition = view.find_partition(append.partition);
  const metadata::SegmentInfo* segment = partition ? partition->find(append.segment) : nullptr;
  if (segment == nullptr || segment->lost()) return fail(waiting.unknown);
  if (segment->sealed() && segment->end <= append.first) {
    return fail(ErrorCode::kNotLeader, "its segment was sealed without it");
  }
  const bool stored = segment->sealed() ? segment->end >= append.end && segment->replicas.size() >= append.min_replicas
                                        : waiting.high_watermark() >= append.end;
  if (stored) return append.first;
  if (stopped_ || loop_.now() >= append.deadline || !metadata_.contact().serves(*partition)) {
    return fail(waiting.unknown);
  }
  return std::nullopt;
}

void AppendOutcomes::stop() {
  stopped_ = true;
  check();
  next_check_.cancel();
}

}  // namespace walrus::leader
