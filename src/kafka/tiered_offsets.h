// The offsets of ListOffsets that concern tiered storage (KIP-405, KIP-1005, KIP-1023), from the metadata alone. As in
// Kafka, only whole sealed segments count as tiered. Pure.
#pragma once

#include <optional>

#include "base/ids.h"
#include "metadata/state/view.h"

namespace walrus::kafka {

/// The offset from which on all records are on the nodes.
Offset earliest_local_offset(const metadata::PartitionInfo& partition);

/// The first offset that the bucket lacks. Empty if the topic is not tiered.
std::optional<Offset> earliest_pending_upload_offset(const metadata::View& view,
                                                     const metadata::PartitionInfo& partition);

/// The offset before earliest_pending_upload_offset(). Empty if the topic is not tiered, and while the bucket has no
/// record of the partition.
std::optional<Offset> latest_tiered_offset(const metadata::View& view, const metadata::PartitionInfo& partition);

}  // namespace walrus::kafka
