// Of any number of groups, keeps those that are furthest behind, and the work queues with the most dead letters. Pure.
#pragma once

#include <cstddef>
#include <vector>

#include "stats.pb.h"

namespace walrus::stats {

inline constexpr std::size_t kMaxReportedGroups = 10'000;
inline constexpr std::size_t kMaxQueueSeries = 200;

/// The order of groups with the worst lag first, and the inactive ones last.
bool lags_more(const GroupFigures& one, const GroupFigures& other);
/// The order of work queues with the most dead letters first.
bool fails_more(const GroupFigures& one, const GroupFigures& other);

class WorstGroups {
 public:
  void add(GroupFigures group);
  /// Returns the kept groups, the worst lag first.
  std::vector<GroupFigures> take();

  /// These two count all groups that were added, including those that were dropped.
  std::size_t with_partitions() const { return with_partitions_; }
  std::size_t queues() const { return queues_; }

 private:
  void drop_the_rest();

  std::vector<GroupFigures> kept_;
  std::size_t with_partitions_ = 0;
  std::size_t queues_ = 0;
};

}  // namespace walrus::stats
