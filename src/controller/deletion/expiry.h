// One round of expiry over all groups and transactional ids, at the Raft leader. It takes one stripe of a table at
// a time, and waits for each command. Node loop only.
#pragma once

#include "controller/deletion/passed_time.h"
#include "io/flow.h"
#include "metadata/metadata_client.h"
#include "metadata/retention_times.h"

namespace walrus::controller {

/// The round ends with a pause that grows with the tables, so that rounds take a constant share of the loop's time. A
/// command that fails is left to the next round. The references outlive the flow.
io::Flow<> expire_abandoned(io::Loop& loop, metadata::MetadataClient& metadata, const PassedTime& time,
                            metadata::RetentionTimes retention);

}  // namespace walrus::controller
