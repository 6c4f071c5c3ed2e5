#include "leader/roll_policy.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/refusal_log.h"
#include "io/random.h"
#include "metadata/state/budget.h"
#include "storage/record_batch.h"

namespace walrus::leader {
namespace {

constexpr std::uint64_t kMinRolledBytes = 64 * limits::kKiB;
constexpr std::uint64_t kMinRolledMs = 1000;

/// A `bound` of 0 means no limit.
bool has_share(auto value, std::uint64_t bound, std::uint64_t min) {
  return bound != 0 && std::cmp_greater_equal(value, std::max(bound / limits::kRetentionShares, min));
}

}  // namespace

RollPolicy::RollPolicy(const metadata::TopicInfo& topic, std::uint64_t default_records, std::uint64_t jitter_seed)
    : own_records_(topic.segment_entries != 0 ? topic.segment_entries : default_records), jitter_seed_(jitter_seed) {
  follow(topic);
}

std::uint64_t RollPolicy::jitter_seed(const metadata::PartitionInfo& partition) {
  return (partition.id.value() << 32) + partition.last().id.value();
}

void RollPolicy::follow(const metadata::TopicInfo& topic) {
  options_ = topic.options;
  own_bytes_ = topic.effective.segment_bytes;
  own_age_ = topic.effective.segment_age;
  if (const auto jitter = std::min(topic.effective.segment_jitter, own_age_).count(); jitter > 0) {
    own_age_ -= std::chrono::milliseconds(io::Random(jitter_seed_).below(static_cast<std::uint64_t>(jitter)));
  }
  max_lag_ = std::chrono::milliseconds(topic.effective.max_compaction_lag_ms);
  set_limits();
}

void RollPolicy::follow_budget(const metadata::View& view, PartitionId partition) {
  const metadata::PartitionPtr found = view.find_partition(partition);
  if (!found || metadata::segments_are_scarce(view, *found) == scarce_) return;
  scarce_ = !scarce_;
  set_limits();
  if (!scarce_) return;
  log_refusal(fmt::format("topic {}: its segments last up to 1 GiB or 7 days for now, since {}", found->topic->name,
                          found->segments.local().size() >= limits::kManySegments
                              ? fmt::format("a partition has {} of them", limits::kManySegments)
                              : "the metadata has no room for many more (--metadata-bytes)"));
}

void RollPolicy::note_copy(std::string_view batch, std::uint64_t offsets, std::optional<storage::TimeRange> times,
                           std::int64_t now_ms) {
  const auto header = storage::parse_batch_header(batch);
  if (header && times && !scarce_ && times->first_ms > 0 && header->max_timestamp_ms <= now_ms &&
      header->max_timestamp_ms > times->first_ms) {
    // Records that are older than the retention are all due at once.
    const bool is_retained = std::cmp_less(now_ms - header->max_timestamp_ms, options_.retention_ms);
    const std::int64_t span_ms = header->max_timestamp_ms - times->first_ms;
    spans_too_long_ = spans_too_long_ || (is_retained && has_share(span_ms, options_.retention_ms, kMinRolledMs));
  }
  note_gap(offsets - storage::record_count(batch));
}

void RollPolicy::set_limits() {
  using std::chrono::milliseconds;
  constexpr milliseconds kScarceMaxLag = std::chrono::minutes(1);
  max_records_ =
      scarce_ ? limits::kMaxSegmentEntriesSetting : std::min(own_records_ + gaps_, limits::kMaxSegmentEntriesSetting);
  max_bytes_ = scarce_ ? std::max<std::uint64_t>(own_bytes_, limits::kSegmentBytes) : own_bytes_;
  if (spans_too_long_) max_bytes_ = 0;
  max_age_ = scarce_ ? std::max(own_age_, limits::kSegmentAge) : own_age_;
  if (options_.compacted) max_age_ = std::min(max_age_, scarce_ ? std::max(max_lag_, kScarceMaxLag) : max_lag_);
}

Roll RollPolicy::at_check(const RollFacts& facts) const {
  const bool full = facts.fill.records >= max_records_ || before_append(facts.fill, 0, 0) != Fullness::kNotFull;
  if (((full || due_for_retention(facts.fill)) && facts.may_roll_when_full) || facts.better_placement) {
    return Roll::kSeal;
  }
  if (!facts.must_hand_over) return Roll::kNo;
  return facts.restarting ? Roll::kTransfer : Roll::kSeal;
}

bool RollPolicy::due_for_retention(const SegmentFill& fill) const {
  return fill.records > 0 && (has_share(fill.records, options_.retention_records, 1) ||
                              has_share(fill.bytes, options_.retention_bytes, kMinRolledBytes) ||
                              has_share(fill.age.count(), options_.retention_ms, kMinRolledMs));
}

}  // namespace walrus::leader
