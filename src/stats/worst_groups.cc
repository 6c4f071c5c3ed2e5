#include "stats/worst_groups.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace walrus::stats {

bool lags_more(const GroupFigures& one, const GroupFigures& other) {
  if (one.inactive() != other.inactive()) return other.inactive();
  if (one.lag_seconds() != other.lag_seconds()) return one.lag_seconds() > other.lag_seconds();
  if (one.lag_records() != other.lag_records()) return one.lag_records() > other.lag_records();
  return one.topic() != other.topic() ? one.topic() < other.topic() : one.name() < other.name();
}

bool fails_more(const GroupFigures& one, const GroupFigures& other) {
  const auto dead = [](const GroupFigures& group) {
    return std::tuple(group.kind() == GroupFigures::QUEUE, !group.inactive(), group.dead_waiting(), group.dead());
  };
  return dead(one) != dead(other) ? dead(one) > dead(other) : lags_more(one, other);
}

void WorstGroups::add(GroupFigures group) {
  with_partitions_ += group.partitions() > 0 ? 1 : 0;
  queues_ += group.kind() == GroupFigures::QUEUE ? 1 : 0;
  kept_.push_back(std::move(group));
  if (kept_.size() >= 2 * kMaxReportedGroups) drop_the_rest();
}

void WorstGroups::drop_the_rest() {
  if (kept_.size() <= kMaxReportedGroups + kMaxQueueSeries) return;
  const auto others = kept_.begin() + kMaxReportedGroups;
  std::nth_element(kept_.begin(), others, kept_.end(), lags_more);
  std::nth_element(others, others + kMaxQueueSeries, kept_.end(), fails_more);
  kept_.resize(kMaxReportedGroups + kMaxQueueSeries);
}

std::vector<GroupFigures> WorstGroups::take() {
  drop_the_rest();
  std::ranges::sort(kept_, lags_more);
  return std::move(kept_);
}

}  // namespace walrus::stats
