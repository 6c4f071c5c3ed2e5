// Compresses the records of a batch that compaction has changed, in a form that every Kafka client reads. Pure; any
// thread.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "storage/record_batch.h"

namespace walrus::storage {

/// Appends the compressed `records` to `to`. kOverloaded when the codec gets no memory; kUnsupported for kNone and for
/// an unknown codec.
Status compress(Codec codec, std::string_view records, std::string& to);

}  // namespace walrus::storage
