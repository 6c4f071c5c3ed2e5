// The records that only the bucket had, and that cannot be read there (metadata/state/backup/lost_records.h).
// Loop thread only.
#pragma once

#include <span>

#include "backup/service/context.h"

namespace walrus::backup {

/// Tells the cluster about those that can be read again, since their objects were put back, and about those that were
/// trimmed or deleted. It reads each partition only up to its first damage. Failure: call again.
io::Flow<Status> recheck_lost_records(const Context& context);

/// kRefused, with the partitions, their offsets, and what an operator can do.
Error lost_records_error(const metadata::View& view, std::span<const metadata::LostRecords> lost);

}  // namespace walrus::backup
