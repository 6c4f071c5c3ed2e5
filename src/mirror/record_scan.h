// Compares every record of a mirrored partition with the source's. It reads both sides once, whether or not producers
// still write. Loop thread only.
#pragma once

#include <cstdint>

#include "io/flow.h"
#include "mirror/context.h"
#include "mirror/notices.h"
#include "mirror/source.h"

namespace walrus::mirror {

/// Gives the number of equal records. The first difference, or why the comparison has failed, is added to `notices`.
io::Flow<std::uint64_t> compare_all_records(Context& context, Source& source, PartitionId id, Notices& notices);

}  // namespace walrus::mirror
