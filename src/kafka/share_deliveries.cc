#include "kafka/share_deliveries.h"

#include <algorithm>
#include <iterator>

namespace walrus::kafka {

ShareDeliveries::Ranges::iterator ShareDeliveries::split_at(const Start& start) {
  const auto next = ranges_.lower_bound(start);
  if (next == ranges_.begin()) return next;
  auto& [before, delivered] = *std::prev(next);
  if (before.first != start.first || delivered.last < start.second) return next;
  const auto rest = ranges_.emplace_hint(next, start, delivered);
  delivered.last = Offset(start.second.value() - 1);
  return rest;
}

std::pair<ShareDeliveries::Ranges::iterator, ShareDeliveries::Ranges::iterator> ShareDeliveries::isolate(
    const Range& range) {
  const auto end = split_at({range.partition, range.last + 1});
  return {split_at({range.partition, range.first}), end};
}

void ShareDeliveries::add(const Range& range, io::TimePoint now, io::Duration lock, bool last_attempt) {
  if (ranges_.size() >= check_at_) forget_expired(now);
  finish(range);
  ranges_[{range.partition, range.first}] = {.last = range.last, .until = now + lock, .last_attempt = last_attempt};
}

void ShareDeliveries::finish(const Range& range) {
  const auto [begin, end] = isolate(range);
  ranges_.erase(begin, end);
}

void ShareDeliveries::renew(const Range& range, io::TimePoint until) {
  for (auto [next, end] = isolate(range); next != end; ++next) next->second.until = until;
}

void ShareDeliveries::forget_expired(io::TimePoint now) {
  std::erase_if(ranges_, [now](const auto& entry) { return entry.second.until <= now; });
  check_at_ = std::max(kFewRanges, 2 * ranges_.size());
}

bool ShareDeliveries::any(io::TimePoint now) {
  forget_expired(now);
  return !ranges_.empty();
}

bool ShareDeliveries::has_last_attempt(io::TimePoint now) const {
  // A last attempt is delivered only when the member has no other record, and none follows until it ends.
  return ranges_.size() == 1 && ranges_.begin()->second.last_attempt && ranges_.begin()->second.until > now;
}

}  // namespace walrus::kafka
