// Keeps the size and the use of this node's data volume up to date in the metadata, to within 1 % of the volume. A node
// that is alone reports nothing. The node's loop only.
#pragma once

#include "io/flow.h"
#include "metadata/metadata_client.h"
#include "storage/volume.h"

namespace walrus::node {

/// Runs until it is cancelled. The arguments outlive it.
io::Flow<> report_disk_use(io::Loop& loop, metadata::MetadataClient& metadata, const storage::Volume& volume,
                           NodeId self);

}  // namespace walrus::node
