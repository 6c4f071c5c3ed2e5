#include "replication/quorum.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace walrus::replication {

Quorum::Quorum(std::size_t replicas, Offset base)
    : durable_ends_(replicas, base), quorum_(ack_quorum(replicas)), high_watermark_(base) {
  WALRUS_ASSERT(replicas > 0);
}

void Quorum::advance(std::size_t replica, Offset end) {
  WALRUS_ASSERT(replica < durable_ends_.size());
  if (end <= durable_ends_[replica]) return;
  durable_ends_[replica] = end;
  // The high watermark never falls, though the quorum may have been smaller.
  for (const Offset candidate : durable_ends_) {
    if (candidate <= high_watermark_) continue;
    const auto replicas = std::ranges::count_if(durable_ends_, [&](Offset other) { return other >= candidate; });
    if (std::cmp_greater_equal(replicas, quorum_)) high_watermark_ = candidate;
  }
}

void Quorum::require(std::size_t min_replicas) {
  quorum_ = std::clamp(min_replicas, ack_quorum(durable_ends_.size()), durable_ends_.size());
}

}  // namespace walrus::replication
