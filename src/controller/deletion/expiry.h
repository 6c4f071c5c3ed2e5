// One round of expiry over all groups and transactional ids, at the Raft leader. It takes one stripe of a table at
// a time, and waits for each command. Node loop only.
#pragma once

#include <cstdint>

#include "controller/deletion/passed_time.h"
#include "io/flow.h"
#include "metadata/metadata_client.h"
#include "metadata/retention_times.h"

namespace walrus::controller {

/// The inactive groups that this process has deleted for lack of space (inactive_groups.h).
struct DeletedGroups {
  std::uint64_t count = 0;
  io::TimePoint last = {};
};

/// The round ends with a pause that grows with the tables, so that rounds take a constant share of the loop's time. A
/// command that fails is left to the next round. The references outlive the flow.
io::Flow<> expire_abandoned(io::Loop& loop, metadata::MetadataClient& metadata, const PassedTime& time,
                            metadata::RetentionTimes retention, DeletedGroups& deleted);

}  // namespace walrus::controller
