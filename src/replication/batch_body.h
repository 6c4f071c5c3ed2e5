// Batches as the body of a message, one after the other. Pure; any thread.
#pragma once

#include <span>

#include "base/bytes.h"
#include "base/result.h"
#include "storage/segment.h"

namespace walrus::replication {

/// Checks each batch. kCorrupt if one is damaged or cut off.
/// They are added to `batches`.
Result<storage::Batches> split_batches(const SharedBytes& body, storage::Batches batches = {});

/// A single batch is not copied.
SharedBytes join_batches(std::span<const SharedBytes> batches);

}  // namespace walrus::replication
