// Makes the lost index of an upload again from its data objects, which are plain batches. Loop thread only.
#pragma once

#include <string>

#include "backup/service/context.h"

namespace walrus::backup {

/// The very bytes that were uploaded, as their checksum proves. kCorrupt if the objects do not give those.
io::Flow<Result<std::string>> rebuild_index(object_store::Bucket& bucket, const metadata::SegmentInfo& segment);

}  // namespace walrus::backup
