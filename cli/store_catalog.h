// Reads the catalog of an embedded store that is not open. Blocking.
#pragma once

#include <optional>

#include "storage/offline_reader.h"
#include "store/catalog.h"

namespace walrus::cli {

/// Nothing if the directory has none, as that of a node.
Result<std::optional<embed::Catalog>> read_store_catalog(storage::OfflineReader& reader);

}  // namespace walrus::cli
