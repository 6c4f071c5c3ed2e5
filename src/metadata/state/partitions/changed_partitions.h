// Finds the partitions that differ between two views. Stripes that the views share are skipped. Pure; any thread.
#pragma once

#include <cstddef>

#include "metadata/state/view.h"

namespace walrus::metadata {

/// Calls `visit(earlier, partition)` for each partition of `now` that is new or has changed. `earlier` is null for a
/// new one. A null `before` counts as an empty view.
template <class Visit>
void each_changed_partition(const View* before, const View& now, Visit&& visit) {
  const View& old = before != nullptr ? *before : *View::empty();
  if (now.same_partitions(old)) return;
  for (std::size_t i = 0; i < View::kStripes; ++i) {
    if (&old.stripe(i) == &now.stripe(i)) continue;
    now.stripe(i).partitions.each_changed(
        old.stripe(i).partitions, [&](const PartitionPtr* earlier, const PartitionPtr& partition) {
          visit(earlier != nullptr && (*earlier)->id == partition->id ? earlier->get() : nullptr, *partition);
        });
  }
}

}  // namespace walrus::metadata
