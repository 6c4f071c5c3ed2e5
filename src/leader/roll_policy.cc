#include "leader/roll_policy.h"

#include <algorithm>
#include <utility>

namespace walrus::leader {
namespace {

constexpr std::uint64_t kMinRolledBytes = 64 * limits::kKiB;
constexpr std::uint64_t kMinRolledMs = 1000;

/// A `bound` of 0 is none.
bool has_share(auto value, std::uint64_t bound, std::uint64_t min) {
  return bound != 0 && std::cmp_greater_equal(value, std::max(bound / limits::kRetentionShares, min));
}

}  // namespace

RollPolicy::RollPolicy(const metadata::TopicInfo& topic, std::uint64_t default_records)
    : max_records_(topic.segment_entries != 0 ? topic.segment_entries : default_records) {
  follow(topic);
}

void RollPolicy::follow(const metadata::TopicInfo& topic) {
  options_ = topic.options;
  max_bytes_ = topic.effective.segment_bytes;
  max_age_ = topic.effective.segment_age;
  const std::chrono::milliseconds max_lag(topic.effective.max_compaction_lag_ms);
  if (options_.compacted) max_age_ = std::min(max_age_, max_lag);
}

Roll RollPolicy::at_check(const RollFacts& facts) const {
  const bool full = facts.fill.records >= max_records_ || before_append(facts.fill, 0, 0) != Fullness::kNotFull;
  if (((full || due_for_retention(facts.fill)) && facts.may_roll_when_full) || facts.better_placement)
    return Roll::kSeal;
  if (!facts.must_hand_over) return Roll::kNo;
  return facts.restarting ? Roll::kTransfer : Roll::kSeal;
}

bool RollPolicy::due_for_retention(const SegmentFill& fill) const {
  return fill.records > 0 && (has_share(fill.records, options_.retention_records, 1) ||
                              has_share(fill.bytes, options_.retention_bytes, kMinRolledBytes) ||
                              has_share(fill.age.count(), options_.retention_ms, kMinRolledMs));
}

}  // namespace walrus::leader
