#include "metadata/state/partitions/known_end.h"

#include <algorithm>

namespace walrus::metadata {

Offset known_end(const View& view, const PartitionInfo& partition) {
  Offset end;
  for (const auto& [name, group] : *view.groups(partition)) {
    end = std::max(end, group.offset);
    if (group.queue == nullptr) continue;
    if (!group.queue->done.empty()) end = std::max(end, group.queue->done.back().end);
    if (!group.queue->failures.empty()) end = std::max(end, group.queue->failures.back().offset + 1);
  }
  return end;
}

}  // namespace walrus::metadata
