#include "broker/view_lease.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/planted_bug.h"
#include "metadata/state/partitions/compaction.h"

namespace walrus::broker {

bool ViewLease::is_recent_for(const metadata::TopicInfo& topic) {
  if (planted(PlantedBug::kStaleViewIsRead)) return true;
  if (!current_at_) return false;
  const auto age_ms = static_cast<std::uint64_t>((loop_.now() - *current_at_) / std::chrono::milliseconds(1));
  const std::uint64_t max_ms = metadata::max_view_age_ms(topic);
  if (age_ms >= max_ms) return false;
  if (age_ms >= max_ms / 2 && !std::exchange(renewing_early_, true)) {
    renew([this](const Status&) { renewing_early_ = false; });
  }
  return true;
}

void ViewLease::renew(io::Done done) {
  const auto refusal = [] {
    return fail(ErrorCode::kUnavailable, "a compacted topic is not read without a Raft majority");
  };
  // A barrier would hold up the other partitions of the same request until it has timed out.
  if (!metadata_.in_contact()) return done(refusal());
  metadata_.barrier(
      guard_.wrap([this, refusal, asked = loop_.now(), done = std::move(done)](const Status& caught_up) mutable {
        if (!caught_up) return done(refusal());
        current_at_ = std::max(current_at_.value_or(asked), asked);
        done({});
      }));
}

}  // namespace walrus::broker
