// Turns the acknowledgements of a ShareFetch or ShareAcknowledge request into those of a work queue. Pure.
#pragma once

#include <optional>
#include <vector>

#include "cursors/group_call.h"
#include "kafka_protocol/share.h"

namespace walrus::kafka {

/// One acknowledgement for each run of offsets that have the same type, or nothing if the request's batches are
/// malformed. `renews` says whether the request may renew leases.
std::optional<std::vector<cursors::Acknowledgement>> acknowledgements_in(const AcknowledgedPartition& partition,
                                                                         bool renews);

}  // namespace walrus::kafka
