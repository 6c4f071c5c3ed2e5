#include "leader/append_time.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <ranges>
#include <string>

#include "metadata/state/view.h"
#include "storage/record_batch.h"

namespace walrus::leader {
namespace {

/// The latest timestamp in the last segment that has records. Nothing if all were deleted.
std::optional<std::int64_t> latest_stored_time(const metadata::View& view, const storage::Segment& open) {
  if (const auto times = open.times()) return times->latest_ms;
  const metadata::PartitionPtr partition = view.find_partition(open.key().partition);
  if (!partition || open.base() == Offset(0)) return 0;
  for (const metadata::SegmentInfo& segment : partition->segments | std::views::reverse) {
    if (segment.latest_ms != 0) return segment.latest_ms;
  }
  return std::nullopt;
}

}  // namespace

/// The segments' times include those that producers have chosen, which may be years ahead. So they only tell that a
/// write need not wait for the producer snapshot, which may take as long as another node is down.
Status stamp_append_time(const LeaderContext& context, const storage::Segment& open,
                         producers::PartitionProducers& producers, const AppendConditions& conditions,
                         std::string& batch) {
  if (conditions.mirrored) return {};
  const std::int64_t now_ms = context.loop.wall_ms();
  const Result<std::int64_t> last_ms = producers.last_append_time();
  if (!last_ms && latest_stored_time(*context.metadata.view(), open).value_or(INT64_MAX) > now_ms) {
    return fail(last_ms.error());
  }
  const std::int64_t time_ms = std::max(now_ms, last_ms.value_or(0));
  storage::set_append_time(batch, time_ms);
  if (conditions.append_time_ms != nullptr) *conditions.append_time_ms = time_ms;
  return {};
}

}  // namespace walrus::leader
