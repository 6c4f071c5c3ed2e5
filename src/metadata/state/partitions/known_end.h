// The minimum end offset of a partition: its groups have read or completed the records before it.
#pragma once

#include "metadata/state/view.h"

namespace walrus::metadata {

/// The offset after the last record that a group of the partition has read or completed.
Offset known_end(const View& view, const PartitionInfo& partition);

}  // namespace walrus::metadata
